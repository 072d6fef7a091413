/* Lets an array on the heap grow by one element at a time. The array doubles whenever it is full,
 * so its capacity follows from its count. It is not for secrets, because old copies are not wiped.
 * Thread: any. */
#ifndef QH_BASE_ARRAY_H
#define QH_BASE_ARRAY_H

#include <stdbool.h>
#include <stddef.h>

/* Make room for the element @count of @list, which is NULL or has only ever grown in this way.
 * Returns false without memory, and then changes nothing. Owns: free(@list). */
#define ARRAY_GROW(list, count) array_grow((void *)&(list), count, sizeof(__typeof__(*(list))))
bool array_grow(void *address_of_list, size_t count, size_t element_size);

#endif
