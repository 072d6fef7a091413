/* Lets the tests of sentences and bindings make any request in few words, and approve it.
 *
 * The cluster is that of admin_fixture.h with the officers anna (id 0x11) and ben (0x22), and the
 * nodes alpha, beta and the witness omega. One signature is needed. While asking.guarded is set,
 * every change needs an approval, whatever the policy says. */
#ifndef QH_TESTS_UNIT_NODE_APPROVAL_ASKING_H
#define QH_TESTS_UNIT_NODE_APPROVAL_ASKING_H

#include "base/cryptoki.h"
#include "hsm/object.h"
#include "tests/unit/fixture/admin_fixture.h"

enum { ANNA = 0x11, BEN = 0x22 };

struct asking {
    bool guarded;
    uint8_t client, user; /* the bytes that fill the asker's ids; user 0: the shared login */
    enum hsm_role role;
    uint8_t key[OBJECT_ID_SIZE]; /* of the last asking_put_key() */
};
extern struct asking asking;

void asking_setup(void);
void asking_teardown(void);

/* Make a request of the operation that @words begins with. The other words set its fields:
 *
 *   "partition_delete name=first force=1"
 *
 * "in=3" names the partition, and "a.b=1" sets a field of a nested message. The value of a field of
 * bytes is its text, "@7" for 16 bytes of 7, "@@7" for 32 of them, "@key" for asking.key, or "%csr"
 * for a new certificate request. */
Quadhsm__Request *asking_message(const char *words);
/* Send the request to its real handler, and return the error of the answer. */
enum qh_err asking_send(Quadhsm__Request *message);
enum qh_err asking_do(const char *words);
/* The same while asking.guarded is not set. The request must succeed. */
void asking_prepare(const char *words);

/* The text of the approval that was asked for last. It is valid until the next call. */
const char *asking_text(void);
/* Its sentence without the last line end. Runs of 32 or more hexadecimal digits are shortened to
 * two digits, and those of asking.key to "key". */
const char *asking_sentence(void);
/* Anna signs that approval. */
void asking_sign(void);
/* Change that approval's record. */
void asking_edit(void (*edit)(Quadhsm__Approval *approval));

void asking_put_node(uint64_t raft_id, const char *name, bool witness);
/* Store an extractable AES key in partition 3, or one that is @marked for approvals. */
void asking_put_key(struct bytes label, bool marked);
/* Add an attribute to a template. */
void asking_add_attribute(Quadhsm__SetAttributes *set, CK_ATTRIBUTE_TYPE type, struct bytes value);
/* A KeptRestore of at most @count objects in the trash of partition 3. With @count 0 it is for the
 * first deleted partition. */
Quadhsm__Request *asking_trash(unsigned count, bool discard);

#endif
