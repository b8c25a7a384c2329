import type { RunResponse } from '@drover/protocol'
import { followRun } from '../follow/follow-run.ts'
import type { Io } from '../io.ts'
import { fetchPlan } from '../queries/resources.ts'
import { isRunActive } from '../render/runs/run.ts'

/** Follows the run that an interrupted command has left, if it is still going. Returns the last run. */
export const followLastRun = async (io: Io, cluster: string): Promise<RunResponse | undefined> => {
  const [run] = await io.client().call('run.list', { query: { cluster, limit: '1' } })
  if (run === undefined || !isRunActive(run)) return run
  io.out(`Run ${run.id} is still going.\n`)
  return followRun(io, { id: run.id, plan: await fetchPlan(io, run.forecast) })
}

/** Also tries the last run again if it has stopped, as after a host's power cut. A paused one is left alone. */
export const finishLastRun = async (io: Io, cluster: string): Promise<RunResponse | undefined> => {
  const run = await followLastRun(io, cluster)
  if (run?.state !== 'asking') return run
  await io.client().call('run.retry', { params: { id: run.id }, query: {} })
  return followRun(io, { id: run.id, plan: await fetchPlan(io, run.forecast) })
}
