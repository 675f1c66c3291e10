/* SPDX-License-Identifier: Apache-2.0 */
/* table.h: digest -> index of the pool, inside the DAG. Linear probing at most half full; deletion
 * shifts back, so that no tombstone is ever left. */
#ifndef CR_DAG_TABLE_H
#define CR_DAG_TABLE_H

#include "dag/dag.h"

void cr_dag_table_add(struct cr_dag *dag, const struct cr_dag_vertex *v);
void cr_dag_table_remove(struct cr_dag *dag, const struct cr_dag_vertex *v);
/* Asserts that the table holds exactly the vertices in use. */
void cr_dag_table_check(const struct cr_dag *dag);

#endif
