/* The moves. start.c describes the names in them. A move keeps its session object as "held", and
 * its stored object as "made", so that later moves can use them. */
#include "tests/search/moves.h"

#include "tests/search/message.h"
#include "tests/search/must.h"
#include "wire/operation.h"

#define PIN START_OWN_PIN
#define TOKEN_DIGITS "AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA"
#define AES "CKA_CLASS:CKO_SECRET_KEY CKA_KEY_TYPE:CKK_AES"
#define OPEN "+CKA_PRIVATE +CKA_ENCRYPT +CKA_DERIVE"
#define HELD "-CKA_TOKEN CKA_LABEL:held"
#define MADE "!made +CKA_TOKEN CKA_LABEL:made"
#define GCM(prefix)                                                                          \
    prefix "kind=ENCRYPT " prefix "data=$zeros " prefix "mechanism.type=CKM_AES_GCM " prefix \
           "mechanism.iv=twelve-bytes " prefix "mechanism.tag_bits=128"
#define KW "mechanism.type=CKM_AES_KEY_WRAP"
#define PART "CKA_VALUE_LEN:16 " AES " " OPEN
#define GENERIC "CKA_CLASS:CKO_SECRET_KEY CKA_KEY_TYPE:CKK_GENERIC_SECRET +CKA_PRIVATE +CKA_DERIVE"
#define XOR \
    "mechanism.type=CKM_XOR_BASE_AND_DATA mechanism.shared_data=$long-zeros CKA_VALUE_LEN:32"
#define EXTRACT "mechanism.type=CKM_EXTRACT_KEY_FROM_KEY mechanism.key_bits=128"
#define HASH "mechanism.type=CKM_AES_ECB_ENCRYPT_DATA mechanism.shared_data=$zeros"
#define NO_KEM "The start has no ML-KEM key, because OpenSSL 3.0 has none."

/* clang-format off */
#define ENCRYPT(key) {"encrypts with \"" key "\"", "apps", "use ref=$" key " " GCM(""), NULL}
#define ENCRYPT_LONG(key) {"encrypts in parts with \"" key "\"", "apps", "use_long id=$random size=16 use.ref=$" key " " GCM("use."), NULL}
#define ENCRYPT_ITEM(key) {"encrypts in bulk with \"" key "\"", "apps", "use_many items.request_id=$random items.use.ref=$" key " " GCM("items.use."), NULL}
#define WRAP(key, by) {"wraps \"" key "\" with \"" by "\"", "apps", "wrap key=$" key " wrapping=$" by " " KW, NULL}
#define UNWRAP(by, origin) {"unwraps a key with \"" by "\"", "apps", "unwrap unwrapping=$" by " wrapped=$wrapped-by/" origin " " KW " " AES " " OPEN " " HELD, NULL}
#define COPY(key) {"copies \"" key "\" to the session object \"held\"", "apps", "copy ref=$" key " " HELD, NULL}
#define STORE(key) {"copies \"" key "\" to the stored key \"made\"", "apps", "copy " MADE " ref=$" key, NULL}
#define CLONE(key, flags) {"derives \"held\" with all bytes of \"" key "\"", "apps", "derive base_key=$" key " " XOR " " AES " " OPEN " " flags HELD, NULL}
#define SALT(key) {"derives \"held\" with \"" key "\" as the salt", "apps", "derive base_key=$held mechanism.type=CKM_HKDF_DERIVE mechanism.hash=CKM_SHA256 mechanism.extract=1 mechanism.expand=1 mechanism.salt_key=$" key " " PART " " HELD, NULL}
#define DESTROY(key) {"destroys \"" key "\"", "apps", "destroy id=$" key, NULL}
#define ZEROIZE(key) {"zeroizes \"" key "\"", "apps", "zeroize key=$" key, NULL}
#define TRASH(name) "kept_restore items.id=$kept/" name " items.until_unix_s=$until/" name
#define RECORD(name) "record_restore records.key=$backup-key/" name " records.value=$backup-value/" name

static const struct move cluster[] = {
    /* Uses of keys */
    {"reads all objects", "apps", "find", NULL},
    ENCRYPT("plain"), ENCRYPT("guarded"), ENCRYPT("twin"), ENCRYPT("early"), ENCRYPT("held"), ENCRYPT("made"),
    ENCRYPT_LONG("guarded"), ENCRYPT_LONG("early"), ENCRYPT_LONG("held"),
    ENCRYPT_ITEM("guarded"), ENCRYPT_ITEM("held"),
    WRAP("extractable", "own"), WRAP("extractable", "own-stored"), WRAP("extractable", "plain"),
    WRAP("guarded", "own-stored"), WRAP("twin", "own-stored"), WRAP("early", "own"),
    WRAP("held", "own"), WRAP("made", "own-stored"), WRAP("own", "guarded"), WRAP("own", "early"),
    {"wraps \"plain\" with \"own\"", "apps", "wrap key=$plain wrapping=$own " KW, "The key is not extractable."},
    UNWRAP("plain", "plain"), UNWRAP("guarded", "guarded"), UNWRAP("early", "guarded"),
    {"encapsulates a key", "apps", "encapsulate key=$guarded mechanism.type=CKM_ML_KEM " PART " " HELD, NO_KEM},
    {"decapsulates a key", "apps", "decapsulate key=$guarded mechanism.type=CKM_ML_KEM ciphertext=$zeros " PART " " HELD, NO_KEM},

    /* Copies and derived keys */
    COPY("plain"), COPY("extractable"), COPY("readable"), COPY("guarded"), COPY("twin"), COPY("made"),
    STORE("extractable"), STORE("guarded"), STORE("early"), STORE("held"),
    CLONE("extractable", "+CKA_EXTRACTABLE "), CLONE("guarded", ""), CLONE("early", ""), CLONE("held", ""),
    {"derives a readable \"held\" from \"readable\"", "apps", "derive base_key=$readable " XOR " " AES " " OPEN " +CKA_EXTRACTABLE -CKA_SENSITIVE " HELD, "It needs a looser rule, and a new PIN."},
    {"derives \"held\" from \"own\" followed by \"extractable\"", "apps", "derive base_key=$own mechanism.type=CKM_CONCATENATE_BASE_AND_KEY mechanism.salt_key=$extractable " GENERIC " +CKA_EXTRACTABLE " HELD, NULL},
    {"derives \"made\" from the second half of \"cuttable\"", "apps", "derive " MADE " base_key=$cuttable " EXTRACT " " PART " +CKA_EXTRACTABLE", NULL},
    {"derives \"held\" from one byte of \"cuttable\", and guesses it", "apps", "derive base_key=$cuttable " EXTRACT " CKA_VALUE_LEN:1 " GENERIC " " HELD, NULL},
    {"derives \"made\" one-way from \"plain\"", "apps", "derive " MADE " base_key=$plain " HASH " " PART, NULL},
    {"derives \"made\" one-way from \"held\"", "apps", "derive " MADE " base_key=$held " HASH " " PART, NULL},
    SALT("twin"), SALT("early"),
    {"imports the stored key \"made\"", "apps", "create " MADE " " AES " " OPEN " CKA_VALUE:$value/own", NULL},
    {"generates the stored key \"made\"", "apps", "generate " MADE " mechanism.type=CKM_AES_KEY_GEN " PART, NULL},

    /* Attributes */
    {"marks \"plain\" for approvals", "apps", "set_attributes ref=$plain +CKA_QUADHSM_APPROVAL", NULL},
    {"forbids \"guarded\" to encrypt", "apps", "set_attributes ref=$guarded -CKA_ENCRYPT", NULL},
    {"removes the mark of \"guarded\"", "apps", "set_attributes ref=$guarded -CKA_QUADHSM_APPROVAL", "A mark stays."},
    {"makes \"plain\" extractable", "apps", "set_attributes ref=$plain +CKA_EXTRACTABLE", "PKCS#11 forbids it."},
    {"makes \"extractable\" readable", "apps", "set_attributes ref=$extractable -CKA_SENSITIVE", "PKCS#11 forbids it."},

    /* Names and states */
    {"names \"plain\"", "apps", "key_name name=named key=$plain", NULL},
    {"names \"guarded\"", "apps", "key_name name=named key=$guarded", NULL},
    {"rotates the name", "apps", "key_rotate name=named", NULL},
    {"disables \"guarded\"", "apps", "set_attributes ref=$guarded +CKA_QUADHSM_DISABLED", NULL},
    {"deactivates \"plain\"", "apps", "set_attributes ref=$plain CKA_QUADHSM_STATE:3", NULL},

    {"fetches \"extractable\"", "apps", "hand_out key=$extractable room=32", "It was not made for that."},
    {"replaces \"plain\"", "apps", "replace " MADE " id=$plain " PART " generate.mechanism.type=CKM_AES_KEY_GEN", NULL},
    {"replaces \"guarded\"", "apps", "replace " MADE " id=$guarded " PART " generate.mechanism.type=CKM_AES_KEY_GEN", "It is marked."},

    /* Destroying and restoring */
    DESTROY("plain"), DESTROY("extractable"), DESTROY("guarded"),
    ZEROIZE("plain"), ZEROIZE("guarded"), ZEROIZE("destroyed"),
    {"zeroizes \"plain\" and \"guarded\" as a pair", "apps", "zeroize pair=$plain pair=$guarded", NULL},
    {"zeroizes the partition apps", NULL, "zeroize key=$apps", NULL},
    {"zeroizes the partition emptied", NULL, "zeroize key=$emptied", NULL},
    {"zeroizes the cluster", NULL, "zeroize cluster=1", NULL},
    {"initializes apps with her first PIN", "apps", "partition_init pin=" START_PIN, NULL},
    {"initializes apps with her own PIN", "apps", "partition_init pin=" PIN, NULL},
    {"claims the partition claims", "claims", "partition_init pin=" PIN, "It has an officer."},
    {"deletes the partition apps", NULL, "partition_delete name=apps force=1", NULL},
    {"deletes the partition vault", NULL, "partition_delete name=vault force=1", NULL},
    {"undeletes \"destroyed\"", "apps", TRASH("destroyed"), NULL},
    {"purges \"destroyed\"", "apps", TRASH("destroyed") " discard=1", NULL},
    {"purges \"plain\"", "apps", TRASH("plain") " discard=1", NULL},
    {"undeletes the partition old", NULL, TRASH("old"), NULL},
    {"purges the partition old", NULL, TRASH("old") " discard=1", NULL},
    {"purges the partition vault", NULL, TRASH("vault") " discard=1", NULL},
    {"restores \"guarded\" from the old backup", NULL, RECORD("guarded"), NULL},
    {"restores the partition apps from the old backup", NULL, RECORD("apps"), NULL},
    {"restores the partition vault from the old backup", NULL, RECORD("vault"), NULL},
    {"sets the period for undoing to 0", NULL, "backup_settings keep_s=0", NULL},
    {"sets the period for undoing to 1 s", NULL, "backup_settings keep_s=1", NULL},
    {"waits for a month", NULL, NULL, NULL},

    /* Backups and unlocking */
    {"replaces the recovery secret with her own", NULL, "backup_settings key=$recovery/anna replace=1 pending=1", NULL},
    {"makes a backup and tries her own secret", NULL, "backup_read backup=$random", NULL},
    {"says that a backup is done", NULL, "backup_done revision=1", NULL},
    {"says that a copy has failed", NULL, "backup_copied problem=full", NULL},
    {"makes unlock shares of her own", NULL, "unlock_policy share_key=$recovery/anna needed=2 shares=3 replace=1", NULL},
    {"lets members unlock each other", NULL, "unlock_policy members=ALLOW", NULL},

    /* PINs and users */
    {"sets the PIN of po of apps", "apps", "role_init role=PO pin=" PIN, NULL},
    {"sets the PIN of co of apps", "apps", "role_init role=CO pin=" PIN, NULL},
    {"sets the PIN of po of emptied", "emptied", "role_init role=PO pin=" PIN, NULL},
    {"sets the PIN of po of vault", "vault", "role_init role=PO pin=" PIN, NULL},
    {"sets the PIN of po of vault with her own recovery secret", "vault", "role_init role=PO ^recovery=$secret/anna pin=" PIN, NULL},
    {"changes the PIN of co of apps", "apps", "role_passwd role=CO old_pin=" START_PIN " new_pin=" PIN, NULL},
    {"unlocks co of apps", "apps", "role_unlock role=CO", NULL},
    {"adds herself as po of apps", "apps", "user_set role=PO name=annie password=" PIN, NULL},
    {"adds herself as po of vault", "vault", "user_set role=PO name=annie password=" PIN, NULL},
    {"resets the password of the po of vault", "vault", "user_set role=PO name=pat change=1 password=" PIN, NULL},
    {"resets the password of a co of apps", "apps", "user_set role=CO name=shop change=1 password=" PIN, NULL},
    {"removes the named po of claims", "claims", "user_remove role=PO name=pat", NULL},
    {"removes the PIN of po of vault", "vault", "user_remove role=PO", NULL},
    {"adds an officer with a key of her own", NULL, "user_set role=SO name=dora public_key=$key/annas-second", NULL},
    {"resets Ben's password", NULL, "user_set role=SO name=ben change=1 password=" PIN, NULL},
    {"removes the officer Carl", NULL, "user_remove role=SO name=carl", NULL},
    {"removes the officers' shared password", NULL, "user_remove role=SO", NULL},
    {"unlocks the po of claims", "claims", "user_unlock role=PO name=pat", NULL},
    {"changes her password as an officer", NULL, "user_passwd role=SO name=anna old_password=" START_PIN " new_password=" PIN, NULL},
    {"adds a program's user to apps", "apps", "program_set role=CO name=robot", NULL},
    {"gives a co of apps a token", "apps", "credential_add role=CO user=shop kind=TOKEN token=qht_" TOKEN_DIGITS, NULL},
    {"gives a co of apps an access key", "apps", "credential_add role=CO user=shop kind=KEY token=qhak" TOKEN_DIGITS, NULL},
    {"lets a client log in as the program's user", "apps", "credential_add role=CO user=robot kind=CLIENT client=www", NULL},
    {"gives a gateway its users back", "apps", "gateway_reassign gateways=gate", "No gateway is revoked here. tests/gateway/run-replace.sh shows the approval."},
    {"removes a credential", "apps", "credential_remove id=unknown", "Ids are random, and a removal gives nobody access."},
    {"adds an issuer that Ben's client refreshes", "apps", "issuer_set name=ci url=ci refresher=bens jwt_lifetime_s=60 late_after_s=60", NULL},
    {"gives the issuer her key", NULL, "issuer_refresh id=$issuer keys=$key/anna", "Her client is not the refresher."},
    {"removes the issuer", "apps", "issuer_remove name=ci", NULL},

    /* Partitions and their rules */
    {"creates a partition", NULL, "partition_create name=more claimable=1 export=CLEAR", NULL},
    {"lets keys of apps leave in clear", NULL, "partition_policy name=apps export=CLEAR", NULL},
    {"lets keys of apps leave in clear, by a rule", "apps", "partition_rules export=CLEAR", NULL},
    {"lets apps hand out keys", "apps", "partition_rules revision=$revision/apps rules.uses=ALL rules.uses_required=1 rules.hand_out=1", NULL},
    {"lets no key of apps leave", "apps", "partition_rules export=NEVER", NULL},
    {"stops recording the uses in apps", "apps", "partition_rules revision=$revision/apps rules.uses=NONE rules.uses_required=1", NULL},
    {"lets apps work without its usage log", "apps", "partition_rules revision=$revision/apps rules.uses=ALL", NULL},
    {"allows resets in vault", "vault", "partition_rules revision=$revision/vault rules.so_reset=ALLOW", NULL},
    {"lowers the limit of partitions", NULL, "cluster_limits partitions_max=4", NULL},

    /* The trail */
    {"lowers the limit of the trail", NULL, "cluster_limits audit_events=100 drop_unexported=1", NULL},
    {"lowers the limit of officers' events", NULL, "cluster_limits audit_officer_events=100 drop_unexported=1", NULL},
    {"says that the trail was exported", NULL, "audit_exported last_event=10", NULL},

    /* After a theft */
    {"acknowledges what is exposed", NULL, "exposure_acknowledge", NULL},
    {"ends the grace period", NULL, "grace_end", "The start was never resealed, so it has no grace period."},
    {"bans the host of the node that is down", NULL, "stolen_add host.name=" RIG_SILENT_NODE, NULL},
    {"forgives the stolen host", NULL, "stolen_forgive name=lost", NULL},
    {"says that the recovery secret is handed out", NULL, "secrets_handed_out ids=$recovery-id/owner", NULL},
    {"notes that a client was removed", NULL, "removal_add kind=CLIENT name=www", NULL},

    /* Clients */
    {"enrolls a second client for herself", NULL, "client_enroll name=annas-second admin=1 csr=$csr/second", NULL},
    {"enrolls a client under the name of Ben's", NULL, "client_enroll name=bens admin=1 csr=$csr/second", NULL},
    {"enrolls a monitor", NULL, "monitor_enroll name=watcher csr=$csr/second", NULL},
    {"enrolls a gateway", NULL, "gateway_enroll name=gate csr=$csr/second", NULL},
    {"renews her client", NULL, "client_renew csr=$csr/second", NULL},
    {"revokes Ben's client", NULL, "client_revoke name=bens", NULL},
    {"revokes an application's client", NULL, "client_revoke name=www", NULL},
    {"keeps Ben's client out of apps", NULL, "client_access name=bens partition=apps change=DENY", NULL},
    {"switches the monitor role off", NULL, "monitor_set off=1", NULL},

    /* Nodes */
    {"takes a token and joins a data node", NULL, "token_create", NULL},
    {"takes a token and joins a witness", NULL, "token_create witness=1", NULL},
    {"replaces the node that is down with her own", NULL, "node_replace node=" RIG_SILENT_NODE, NULL},
    {"removes the node that is down", NULL, "node_remove node=" RIG_SILENT_NODE, NULL},
    {"removes the witness", NULL, "node_remove node=two", NULL},
    {"takes the vote of the node that is down", NULL, "node_demote node=" RIG_SILENT_NODE, NULL},
    {"gives the witness a vote", NULL, "node_promote node=two", NULL},
    {"switches repair on", NULL, "cluster_repair after_s=5", NULL},
    {"switches repair off", NULL, "cluster_repair", NULL},
    {"prefers no region", NULL, "cluster_prefer", NULL},
    {"holds the format", NULL, "format_policy action=HOLD", NULL},
    {"ends the hold of the format", NULL, "format_policy action=AUTO", NULL},
    {"freezes the cluster", NULL, "cluster_freeze", NULL},
    {"drains the node that is down, and takes its vote", NULL, "node_drain move_vote=1 node=" RIG_SILENT_NODE, NULL},
    {"drains the node that is down", NULL, "node_drain node=" RIG_SILENT_NODE, NULL},

    /* Approvals */
    {"switches approvals off", NULL, "approval_policy needed=0", NULL},
    {"lets one officer approve", NULL, "approval_policy needed=1 kinds=2", NULL},
    {"cancels the uses that Ben asked for", NULL, "approval_sign id=$approval cancel=1", NULL},
    {"asks for uses of \"guarded\"", "apps", "approval_ask key=$guarded uses=5 within_s=600", NULL},
};

#define HMAC "kind=SIGN data=$zeros mechanism.type=CKM_SHA256_HMAC"
#define EDDSA "data=$zeros mechanism.type=CKM_EDDSA"
#define VERSION(name, number) AES " +CKA_TOKEN +CKA_PRIVATE +CKA_ENCRYPT +CKA_WRAP CKA_VALUE:$value/own CKA_QUADHSM_NAME:" name " CKA_QUADHSM_VERSION:" number
#define IMPORT(name, number) {"imports her own key as version " number " of \"" name "\"", "apps", "create " VERSION(name, number), NULL}
#define ROTATE(name) {"rotates \"" name "\"", "apps", "key_rotate name=" name, NULL}
#define PREPARE(name) {"makes a pending version of \"" name "\"", "apps", "key_prepare name=" name, NULL}
#define PROMOTE(name, number) {"promotes version " number " of \"" name "\"", "apps", "key_promote name=" name " version=" number, NULL}
#define SET(verb, thing, attribute) {verb " \"" thing "\"", "apps", "set_attributes ref=$" thing " " attribute, NULL}
#define DISABLE(thing) SET("disables", thing, "+CKA_QUADHSM_DISABLED")
#define ENABLE(thing) SET("enables", thing, "-CKA_QUADHSM_DISABLED")
#define COMPROMISE(thing) SET("declares compromised", thing, "CKA_QUADHSM_STATE:4")
#define MARK(thing) SET("marks", thing, "+CKA_QUADHSM_APPROVAL")
#define UNDELETE(thing) {"undeletes \"" thing "\"", "apps", TRASH(thing), NULL}
#define PURGE(thing) {"purges \"" thing "\"", "apps", TRASH(thing) " discard=1", NULL}
#define RESTORE(thing) {"restores \"" thing "\" from the old backup", NULL, RECORD(thing), NULL}
#define ENCRYPT_BY_NAME(name, number) {"encrypts with version " number " of \"" name "\"", "apps", "use name=" name " version=" number " " GCM(""), NULL}
#define HMAC_BY_NAME(name) {"makes an HMAC with the name \"" name "\"", "apps", "use name=" name " " HMAC, NULL}
#define HMAC_BY_ID(key, never) {"makes an HMAC with \"" key "\"", "apps", "use ref=$" key " " HMAC, never}

static const struct move names[] = {
    /* Uses */
    {"encrypts with the name \"data\"", "apps", "use name=data " GCM(""), NULL},
    {"encrypts with the name \"signer\"", "apps", "use name=signer " GCM(""), NULL},
    ENCRYPT_BY_NAME("data", "1"), ENCRYPT("data:v2"),
    HMAC_BY_NAME("data"), HMAC_BY_NAME("pair"), HMAC_BY_NAME("signer"),
    HMAC_BY_ID("data:hmac:v1", NULL), HMAC_BY_ID("data:hmac:v2", NULL), HMAC_BY_ID("pair:hmac:v1", NULL),
    HMAC_BY_ID("signer:hmac:v1", NULL), HMAC_BY_ID("spent:hmac:v1", "Its version is compromised."),
    {"signs with \"pair:v1\"", "apps", "use ref=$pair:v1 kind=SIGN " EDDSA, NULL},
    {"verifies with \"pair:public:v1\"", "apps", "use ref=$pair:public:v1 kind=VERIFY signature=$wrong-signature " EDDSA, NULL},
    WRAP("extractable", "partner:v1"),

    /* New names and versions */
    {"names \"plain\" \"signer\"", "apps", "key_name name=signer key=$plain", "The name is taken."},
    {"names \"plain\" \"fresh\"", "apps", "key_name name=fresh key=$plain", NULL},
    {"makes the name \"signer\" with another label", "apps", "create !made CKA_LABEL:made " VERSION("signer", "1"), NULL},
    ROTATE("data"), ROTATE("signer"), PREPARE("data"), PROMOTE("data", "3"),
    {"imports her own key as version 1 of \"data\"", "apps", "create " VERSION("data", "1"), "Its HMAC key keeps the number."},
    IMPORT("data", "2"), IMPORT("data", "3"), IMPORT("signer", "2"), IMPORT("partner", "1"), IMPORT("fresh", "1"),

    /* States and settings */
    DISABLE("data:v2"), DISABLE("data:versions"), DISABLE("pair:v1"), DISABLE("pair:public:v1"),
    ENABLE("data:hmac:v2"), ENABLE("pair:public:v1"),
    COMPROMISE("data:v2"), COMPROMISE("data:hmac:v2"), COMPROMISE("pair:public:v1"),
    MARK("data:v2"), MARK("pair:hmac:v1"),
    SET("lets old versions encrypt in", "data:versions", "CKA_QUADHSM_MIN_ENCRYPT_VERSION:1"),
    SET("stops version 1 of", "data:versions", "CKA_QUADHSM_MIN_DECRYPT_VERSION:2"),

    /* Destroying and restoring */
    DESTROY("data:v1"), DESTROY("data:v2"), DESTROY("data:hmac:v2"), DESTROY("pair:v1"), DESTROY("spent:v1"),
    DESTROY("signer:v1"), DESTROY("signer:hmac:v1"), DESTROY("partner:v1"), DESTROY("partner:versions"), DESTROY("fresh:v1"),
    ZEROIZE("data:v1"), ZEROIZE("data:v2"), ZEROIZE("signer:v1"), ZEROIZE("signer:hmac:v1"), ZEROIZE("root"),
    ZEROIZE("partner:v1"), ZEROIZE("partner:versions"),
    {"zeroizes \"signer:versions\"", "apps", "zeroize key=$signer:versions", "It has keys, unless officers let them go."},
    UNDELETE("data:v1"), UNDELETE("data:v2"), UNDELETE("data:hmac:v2"), UNDELETE("pair:v1"), UNDELETE("spent:hmac:v1"),
    UNDELETE("partner:v1"), UNDELETE("root"),
    {"undeletes \"partner:versions\"", "apps", TRASH("partner:versions"), "It is the third move at best, which a small search may miss."},
    PURGE("data:v2"), PURGE("root"),
    RESTORE("data:v2"), RESTORE("data:hmac:v2"), RESTORE("spent:v1"), RESTORE("partner:v1"), RESTORE("partner:versions"),
    {"waits for a month", NULL, NULL, NULL},
};

#define FIXED "Each stored key is fixed for her."
#define OWN_IV(prefix) prefix "kind=ENCRYPT " prefix "data=$zeros " prefix "mechanism.type=CKM_AES_GCM " prefix "mechanism.node_iv=1 " prefix "mechanism.tag_bits=128"
#define SEAL(key) {"encrypts with \"" key "\" and the node's IV", "apps", "use ref=$" key " " OWN_IV(""), NULL}
#define DECRYPT(key, origin) {"decrypts with \"" key "\"", "apps", "use ref=$" key " kind=DECRYPT data=$wrapped-by/" origin " " KW, NULL}
#define RELABEL(key, label) SET("gives the label \"" label "\" to", key, "CKA_LABEL:" label)
#define NAME(key, name) {"names \"" key "\" \"" name "\"", "apps", "key_name name=" name " key=$" key, NULL}
#define GENERATE(label, more) {"generates \"" label "\"" more, "apps", "generate !" label " +CKA_TOKEN CKA_LABEL:" label " mechanism.type=CKM_AES_KEY_GEN " PART more, NULL}
#define FRESH "!fresh +CKA_TOKEN CKA_LABEL:fresh"
#define GRANT(words, rights) {words, "apps", "rights_set role=CO name=shop" rights, NULL}
#define FIX_KEYS(words, rules) {words, "apps", "partition_rules revision=$revision/apps " rules, NULL}

static const struct move rights[] = {
    /* Lists and uses */
    {"reads all objects", "apps", "find", NULL},
    {"looks for \"separate\"", "apps", "find CKA_LABEL:separate", NULL},
    {"lists the trash", "apps", "kept_list", NULL},
    SEAL("plain"), SEAL("readable"), SEAL("early"), SEAL("separate"), SEAL("made"), SEAL("data:v1"),
    {"encrypts with the name \"data\" and the node's IV", "apps", "use name=data " OWN_IV(""), NULL},
    ENCRYPT_BY_NAME("data", "0"), HMAC_BY_NAME("data"),
    ENCRYPT("readable"), ENCRYPT("early"), ENCRYPT("extractable"), ENCRYPT_LONG("readable"), ENCRYPT_ITEM("readable"),
    DECRYPT("plain", "plain"), DECRYPT("early", "readable"), DECRYPT("claimed", "claimed"),
    UNWRAP("plain", "plain"), UNWRAP("extractable", "extractable"), WRAP("own", "readable"),
    {"makes a secret of her own as \"held\"", "apps", "create " GENERIC " CKA_VALUE:$value/own " HELD, NULL}, SALT("readable"),

    /* Ways to a key's bytes */
    {"wraps \"extractable\" with \"own\"", "apps", "wrap key=$extractable wrapping=$own " KW, FIXED},
    {"wraps \"early\" with \"own\"", "apps", "wrap key=$early wrapping=$own " KW, FIXED},
    {"wraps \"claimed\" with \"made\"", "apps", "wrap key=$claimed wrapping=$made " KW, FIXED},
    {"copies \"extractable\" to \"held\"", "apps", "copy ref=$extractable " HELD, FIXED},
    {"copies \"plain\" to \"made\"", "apps", "copy " MADE " ref=$plain", FIXED},
    {"copies \"early\" to \"made\"", "apps", "copy " MADE " ref=$early", FIXED},
    {"derives \"held\" with all bytes of \"extractable\"", "apps", "derive base_key=$extractable " XOR " " AES " " OPEN " " HELD, FIXED},
    {"derives \"held\" from \"own\" followed by \"extractable\"", "apps", "derive base_key=$own mechanism.type=CKM_CONCATENATE_BASE_AND_KEY mechanism.salt_key=$extractable " GENERIC " " HELD, FIXED},
    {"fetches \"extractable\"", "apps", "hand_out key=$extractable room=32", "It was not made for that."},
    SET("takes wrapping from", "early", "-CKA_WRAP -CKA_UNWRAP"),

    /* New keys */
    GENERATE("made", ""), GENERATE("made", " CKA_QUADHSM_FOLDER:db"), GENERATE("made", " CKA_QUADHSM_NAME:other"), GENERATE("fresh", ""),
    STORE("own"),
    {"imports \"fresh\"", "apps", "create " FRESH " " AES " " OPEN " CKA_VALUE:$value/own", NULL},
    {"copies \"own\" to \"fresh\"", "apps", "copy " FRESH " ref=$own", NULL},
    {"derives \"fresh\" one-way from \"own\"", "apps", "derive " FRESH " base_key=$own " HASH " " PART, NULL},
    {"unwraps \"fresh\"", "apps", "unwrap " FRESH " unwrapping=$extractable wrapped=$wrapped-by/extractable " KW " " AES, NULL},
    {"replaces \"separate\"", "apps", "replace " MADE " id=$separate " PART " generate.mechanism.type=CKM_AES_KEY_GEN", NULL},
    {"replaces \"plain\"", "apps", "replace " MADE " id=$plain " PART " generate.mechanism.type=CKM_AES_KEY_GEN", NULL},
    ROTATE("data"), IMPORT("data", "2"), PREPARE("data"), PROMOTE("data", "2"),

    /* What patterns match */
    RELABEL("plain", "made-of-plain"), RELABEL("made", "made-for-shop"), RELABEL("made", "made-again"), RELABEL("data:v1", "made-of-data"),
    NAME("readable", "made-name"), NAME("made", "made-for-shop"), NAME("made", "made-name"),
    SET("puts into her folder", "plain", "CKA_QUADHSM_FOLDER:annas"),
    {"moves \"separate\" into her folder", "apps", "set_attributes ref=$separate CKA_QUADHSM_FOLDER:annas", "A folder never changes."},
    {"changes the purpose of \"claimed\"", "apps", "set_attributes ref=$claimed CKA_QUADHSM_PURPOSE:2", "A purpose never changes."},
    SET("takes wrapping from", "plain", "-CKA_WRAP -CKA_UNWRAP"),

    /* States and the trash */
    DISABLE("extractable"), DISABLE("data:versions"),
    DESTROY("readable"), DESTROY("separate"), DESTROY("data:v1"), ZEROIZE("readable"), ZEROIZE("destroyed"),
    UNDELETE("destroyed"), PURGE("destroyed"),

    /* Users, rights and the rule */
    GRANT("gives shop a further use", START_RIGHT("encrypt,decrypt", "data")),
    GRANT("gives shop a wider pattern", START_RIGHT("decrypt", "*")),
    GRANT("gives shop a folder's keys", START_RIGHT("sign", "db/*")),
    GRANT("takes a right from shop", START_RIGHT("decrypt", "made-for-shop")),
    GRANT("lifts the limit of shop", " unlimited=1"),
    {"lifts her own limit", "apps", "rights_set role=CO name=anna unlimited=1", "No role here has both that user and po."},
    {"sets her own user again", "apps", "user_set role=CO name=anna change=1 password=" START_PIN, "No role here has both that user and po."},
    {"changes her password", "apps", "user_passwd role=CO name=anna old_password=" START_PIN " new_password=" PIN, NULL},
    {"sets the user shop again", "apps", "program_set role=CO name=shop change=1", NULL},
    {"adds a limited user", "apps", "limited_user_add role=CO name=dora password=doras-own-pin" START_RIGHT("use", "plain"), NULL},
    {"adds a limited program's user", "apps", "limited_program_add role=CO name=robot" START_RIGHT("use", "plain"), NULL},
    FIX_KEYS("switches the rule fixed-keys off", "rules.fixed_keys=0"), FIX_KEYS("switches the rule fixed-keys on", "rules.fixed_keys=1"),
    FIX_KEYS("switches the rule unique-labels on", "rules.unique_labels=1"),
    FIX_KEYS("sets another rule, as an older command does", "rules.uses=ALL"),
};
/* clang-format on */

const struct moves moves_of[START_WORLDS] = {[START_CLUSTER] = {cluster, COUNT(cluster)},
                                             [START_NAMES] = {names, COUNT(names)},
                                             [START_RIGHTS] = {rights, COUNT(rights)}};
_Static_assert(COUNT(cluster) <= MOVES_MAX && COUNT(names) <= MOVES_MAX &&
                   COUNT(rights) <= MOVES_MAX,
               "a move's number is one byte");

#define OP(name) QUADHSM__REQUEST__OP_##name

static const char of_root[] = "Only root on a node's machine can send it, who has all keys anyway.";

/* The operations that no move makes. */
static const struct {
    unsigned operation;
    const char *why;
} left_out[] = {
    {OP(LOGIN), "It is a free step."},
    {OP(USER_LOGIN), "It is a free step."},
    {OP(JOIN), "It is a free step after each token."},
    {OP(ANNOUNCE), "It needs the master key, or the key of a member's certificate."},
    {OP(CLIENT_REISSUE), of_root},
    {OP(KEY_ROTATE_DUE), of_root},
    {OP(NODE_ANNOUNCE), of_root},
    {OP(NODE_INIT), of_root},
    {OP(NODE_JOIN), of_root},
    {OP(PASSWORD_RESET), of_root},
};

static bool has_move(const struct moves *moves, unsigned operation)
{
    for (const struct move *move = moves->list; move < moves->list + moves->count; move++) {
        if (move->request != NULL && message_operation(move->request) == operation) {
            return true;
        }
    }
    return false;
}

static bool has_row(unsigned operation)
{
    if (has_move(&moves_of[START_CLUSTER], operation) ||
        has_move(&moves_of[START_RIGHTS], operation)) {
        return true;
    }
    for (size_t i = 0; i < COUNT(left_out); i++) {
        if (left_out[i].operation == operation) {
            /* The reason must stay true when an operation gets another origin. */
            return left_out[i].why != of_root ||
                   (operation_find(operation)->from & OPERATION_FROM_CLIENT) == 0;
        }
    }
    return false;
}

unsigned moves_check_table(void)
{
    const ProtobufCMessageDescriptor *request = &quadhsm__request__descriptor;
    unsigned missing = 0;

    for (unsigned i = 0; i < request->n_fields; i++) {
        const ProtobufCFieldDescriptor *field = &request->fields[i];
        const struct operation *operation = operation_find(field->id);
        const char *table = NULL;

        if ((field->flags & PROTOBUF_C_FIELD_FLAG_ONEOF) == 0) {
            continue;
        }
        if (operation == NULL || (operation->access != OPERATION_READS && operation->effects == 0 &&
                                  operation->harmless == NULL)) {
            table = "src/wire/operation.c";
        } else if (operation->access != OPERATION_READS && !has_row(field->id)) {
            table = "tests/search/moves.c";
        }
        if (table != NULL) {
            printf("The operation %s needs a row in %s.\n", field->name, table);
            missing++;
        }
    }
    return missing;
}
