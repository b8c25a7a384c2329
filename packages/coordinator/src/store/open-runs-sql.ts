import { createMessage, type RunState } from '@drover/protocol'
import { PAUSED_BY_RESTORE, PAUSED_BY_SHUTDOWN } from '../core/run/run.ts'

const literalOf = (state: RunState): string => `'${JSON.stringify(state)}'`

const hasState = (table: string, kind: RunState['kind']): string => `${table}.state LIKE '%"kind":"${kind}"%'`

/** A later run had superseded it, and a task would have continued its request or its recovery. */
const IS_INTERRUPTED = `${hasState('run', 'superseded')} AND EXISTS (SELECT 1 FROM request
  WHERE request.state = 'open' AND request.cluster = run.cluster AND (params LIKE '%"interruptedRun":"' || run.id || '"%'
    OR (request.kind = 'recover' AND run.id IN (SELECT spec_run FROM cluster))))`

/** A shutdown had ended it, and would have opened it again. */
const IS_SET_ASIDE = `(${hasState('run', 'paused')} OR ${hasState('run', 'asking')})
  AND ended_at IS NOT NULL AND cluster_uid IN (SELECT uid FROM cluster)
  AND NOT EXISTS (SELECT 1 FROM run AS later
    WHERE later.cluster = run.cluster AND later.rowid > run.rowid AND later.kind <> 'shutdown')`

const FAILED_SPEC_RUN = `FROM cluster JOIN run AS spec ON spec.id = cluster.spec_run
  WHERE cluster.name = run.cluster AND ${hasState('spec', 'failed')}`

const AFTER_FAILURE = literalOf({
  kind: 'asking',
  said: createMessage('run.asks.after-failed', { run: '@' }),
})

/** Allows several open runs in a cluster, on both databases, and opens those that were waiting to continue. */
export const openRunsSql = (text: string): string => `
DROP INDEX one_open_run;
ALTER TABLE run ADD COLUMN new_forecast_id ${text};
CREATE INDEX runs_by_new_plan ON run(new_forecast_id);
ALTER TABLE run ADD COLUMN changed_hosts ${text};
UPDATE run SET changed_hosts = '[]', state = CASE
    WHEN EXISTS (SELECT 1 ${FAILED_SPEC_RUN}) THEN replace(${AFTER_FAILURE}, '@', (SELECT spec.id ${FAILED_SPEC_RUN}))
    WHEN EXISTS (SELECT 1 FROM setting WHERE key = 'shutdown/' || run.cluster_uid) THEN ${literalOf(PAUSED_BY_SHUTDOWN)}
    ELSE ${literalOf({ kind: 'waiting' })} END
  WHERE ${IS_INTERRUPTED};
UPDATE run SET ended_at = NULL, state = CASE
    WHEN EXISTS (SELECT 1 FROM setting WHERE key = 'restore' AND value LIKE '%"confirmed":null%')
    THEN ${literalOf(PAUSED_BY_RESTORE)} ELSE state END
  WHERE changed_hosts IS NOT NULL OR (${IS_SET_ASIDE});
`
