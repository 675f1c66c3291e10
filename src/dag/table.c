/* SPDX-License-Identifier: Apache-2.0 */
#include "dag/table.h"

#include "base/prng.h"

/* A keyed mix of the whole digest: without the key nobody can choose digests that collide here. The
 * digests themselves are compared in full. */
static uint32_t home(const struct cr_dag *dag, const struct cr_hash *digest)
{
    struct cr_prng mix = {dag->key};
    for (uint32_t i = 0; i < CR_HASH_BYTES; i += 8) {
        mix.state ^= cr_load_le(digest->bytes + i, 8);
        mix.state = cr_prng_next(&mix);
    }
    return (uint32_t)(mix.state >> 32) & dag->table_mask;
}

static bool same(const struct cr_dag_vertex *v, uint32_t round, uint32_t author,
                 const struct cr_hash *digest)
{
    return v->round == round && v->author == author && cr_hash_equal(&v->digest, digest);
}

/* The table position of the vertex, or the empty position where it belongs. */
static uint32_t place(const struct cr_dag *dag, uint32_t round, uint32_t author,
                      const struct cr_hash *digest)
{
    uint32_t at = home(dag, digest);
    while (dag->table[at] != 0 && !same(cr_dag_at(dag, dag->table[at]), round, author, digest))
        at = (at + 1) & dag->table_mask;
    return at;
}

struct cr_dag_vertex *cr_dag_find(const struct cr_dag *dag, uint32_t round, uint32_t author,
                                  const struct cr_hash *digest)
{
    /* Round and author may be anything a peer has sent. */
    if (!cr_dag_in_window(dag, round) || author >= dag->validators_count) return NULL;
    /* Fast path: the vertex is alone in its slot, or is not held and its round has none missing. */
    if (cr_dag_slot(dag, round, author)->held <= 1) {
        struct cr_dag_vertex *held = cr_dag_slot_first(dag, round, author);
        if (held != NULL && cr_hash_equal(&held->digest, digest)) return held;
        if (cr_dag_round(dag, round)->missing_count == 0) return NULL;
    }
    const uint32_t index = dag->table[place(dag, round, author, digest)];
    return index != 0 ? cr_dag_at(dag, index) : NULL;
}

void cr_dag_table_add(struct cr_dag *dag, const struct cr_dag_vertex *v)
{
    const uint32_t at = place(dag, v->round, v->author, &v->digest);
    CR_ASSERT(dag->table[at] == 0);
    dag->table[at] = cr_dag_index(v->id);
}

/* Moves later entries of the run back over the hole unless that would put one before its home. */
void cr_dag_table_remove(struct cr_dag *dag, const struct cr_dag_vertex *v)
{
    uint32_t hole = place(dag, v->round, v->author, &v->digest);
    CR_ASSERT(dag->table[hole] == cr_dag_index(v->id));
    for (uint32_t at = (hole + 1) & dag->table_mask; dag->table[at] != 0;
         at = (at + 1) & dag->table_mask) {
        const uint32_t wanted = home(dag, &cr_dag_at(dag, dag->table[at])->digest);
        if (((at - wanted) & dag->table_mask) < ((at - hole) & dag->table_mask)) continue;
        dag->table[hole] = dag->table[at];
        hole = at;
    }
    dag->table[hole] = 0;
}

void cr_dag_table_check(const struct cr_dag *dag)
{
    enum { STEP = 16 }; /* divides the size; a loop of fixed length is vectorized */
    uint32_t entries = 0, found = 0;
    for (size_t at = 0; at <= dag->table_mask; at += STEP) {
        for (size_t i = 0; i < STEP; i++)
            entries += dag->table[at + i] != 0;
    }
    for (uint32_t i = 1; i < dag->pool_end; i++) {
        const struct cr_dag_vertex *v = cr_dag_at(dag, i);
        if (v->state == CR_DAG_FREE) continue;
        CR_ASSERT(dag->table[place(dag, v->round, v->author, &v->digest)] == i);
        found++;
    }
    CR_ASSERT(entries == found);
    CR_ASSERT(entries == dag->accepted + dag->suspended + dag->missing);
}
