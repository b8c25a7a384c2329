import { setTimeout as wait } from 'node:timers/promises'
import type { Context } from '../fleet/context.ts'
import { type RetentionRule, RETENTION_RULES, pruneExpiredRowBatch } from '../store/retention.ts'

type Deps = Pick<Context, 'db' | 'state' | 'log' | 'now'>

/** A batch that takes longer than this is followed by a smaller one. */
const SLOW_BATCH_MS = 5
/** Pause between batches, which leaves the database to other work. */
const BATCH_PAUSE_MS = 50
const MIN_BATCH_SIZE = 10
const MAX_BATCH_SIZE = 500

type PruneContext = Pick<Context, 'db' | 'now'>
/** `pause` overrides the default pause between batches, in milliseconds. */
type PruneOptions = { readonly signal?: AbortSignal; readonly pause?: number }

const pruneInBatches = async (
  { db, now }: PruneContext,
  rule: RetentionRule,
  { signal, pause = BATCH_PAUSE_MS }: PruneOptions,
): Promise<number> => {
  let total = 0
  for (let nextSize = MIN_BATCH_SIZE; signal?.aborted !== true;) {
    const began = performance.now()
    const batchSize = nextSize
    const count = await pruneExpiredRowBatch(db, rule, { now: now(), max: batchSize })
    nextSize =
      performance.now() - began > SLOW_BATCH_MS
        ? Math.max(MIN_BATCH_SIZE, nextSize >> 1)
        : Math.min(MAX_BATCH_SIZE, nextSize * 2)
    total += count
    if (count < batchSize) break
    await wait(pause)
  }
  return total
}

/**
 * Deletes rows that are past their retention period, in small batches so that other work isn't blocked.
 * Returns the number deleted, and stops early if the signal aborts.
 */
export const deleteExpiredRows = async (
  context: PruneContext,
  options: PruneOptions = {},
): Promise<number> => {
  let total = 0
  for (const rule of RETENTION_RULES) total += await pruneInBatches(context, rule, options)
  return total
}

/** Wraps {@link deleteExpiredRows} as a background task. */
export const pruneHistory = async (context: Deps, signal: AbortSignal): Promise<void> => {
  const count = await deleteExpiredRows(context, { signal })
  if (count === 0) return
  context.state.cache.steps.clear()
  context.log.info({}, `removed ${String(count)} old rows from the database`)
}
