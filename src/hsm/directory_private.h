/* Functions that only the files of the directory share. Pure. Thread: any. */
#ifndef QH_HSM_DIRECTORY_PRIVATE_H
#define QH_HSM_DIRECTORY_PRIVATE_H

#include "hsm/directory.h"

/* Copy with a check. They return false if the text does not fit, or if @data does not have @size
 * bytes. */
bool directory_copy_text(char *ret_text, size_t room, const char *text);
bool directory_copy_bytes(uint8_t *ret_bytes, size_t size, ProtobufCBinaryData data);
/* Is @data the id in @key, after the prefix "x/"? The id in a record must be the one in its key. */
bool directory_id_is_key(struct bytes key, ProtobufCBinaryData data);
bool directory_read_role(const Qhrec__RoleAuth *message, struct directory_role *ret_role);

/* directory_user.c. Returns false if the record contradicts itself. */
bool directory_read_user(const struct store_record *record, const Qhrec__User *message,
                         struct directory_user *ret_user);
/* C_InitToken ends all users with the roles co and cu of the partition. There may be more of them
 * than a transaction can delete, so their records stay and the directory leaves them out. */
bool directory_has_ended(const struct directory *directory, const struct directory_user *user);
/* A partition with a named user cannot be claimed, even if an older build has left the mark in
 * its record. The partitions must have been read. */
void directory_note_owner(struct directory *directory, const struct directory_user *user);

/* directory_credential.c. Read the gateways and credentials of a user whose role is known. The
 * issuers must have been read.
 * Errors: QH_ECORRUPT, QH_ENOMEM. Owns: directory_free_credentials(), after success. */
QH_RESULT directory_read_credentials(const struct directory *directory, const Qhrec__User *message,
                                     struct directory_user *user);
void directory_free_credentials(struct directory_user *user);
/* Append an issuer, which may move the others.
 * Errors: QH_ECORRUPT, QH_ENOMEM. Owns: directory_free_issuers(). */
QH_RESULT directory_add_issuer(struct directory *directory, const Qhrec__Issuer *message);
void directory_free_issuers(struct directory *directory);

/* succession.c. Append the gateway of @message, whose client was read into @revoked.
 * Errors: QH_ECORRUPT, QH_ENOMEM. Owns: directory_free_successions(). */
QH_RESULT directory_add_succession(struct directory *directory,
                                   const struct directory_client *revoked,
                                   const Qhrec__RevokedGateway *message);
void directory_free_successions(struct directory *directory);
/* Replace the revoked gateways of @user by the successors that its officer has accepted, and mark
 * the successions that it depends on. They must have been read. */
void directory_follow_successions(struct directory *directory, struct directory_user *user);

/* Read the credentials and the rights of a user. Errors: QH_ECORRUPT, QH_ENOMEM. */
QH_RESULT directory_read_access(const struct directory *directory, const Qhrec__User *message,
                                struct directory_user *user);

#endif
