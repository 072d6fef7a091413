/* The attributes in which the nodes note what an object was called before. No client can set them,
 * and a copy has neither. */
#ifndef QH_BASE_CRYPTOKI_FORMER_H
#define QH_BASE_CRYPTOKI_FORMER_H

/* The label that a key has lost to its replacement. Rights match it until the key gets another. */
#define CKA_QUADHSM_FORMER_LABEL (CKA_VENDOR_DEFINED | 0x51480045UL)
/* A flag: the object was made outside all folders, and an unlimited co has put it into its folder.
 */
#define CKA_QUADHSM_MOVED (CKA_VENDOR_DEFINED | 0x51480046UL)

#endif
