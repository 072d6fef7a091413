/* Builds the answers to requests about partitions. Inside view_enter(). Thread: any. */
#ifndef QH_NODE_PARTITION_INFO_H
#define QH_NODE_PARTITION_INFO_H

#include "hsm/directory.h"
#include "node/request/request.h"
#include "node/view/view.h"

/* An answer with room for @room partitions. NULL without memory. */
Quadhsm__PartitionInfoList *partition_info_begin(struct request *request, size_t room);
/* Errors: QH_ENOMEM. */
QH_RESULT partition_info_add(Quadhsm__PartitionInfoList *list, const struct view *view,
                             const struct directory_partition *partition);
/* Set the id, the names, the revision and the numbers of objects. Without memory some stay NULL. */
void partition_info_fill(Quadhsm__PartitionInfo *info, const struct view *view,
                         const struct directory_partition *partition);

#endif
