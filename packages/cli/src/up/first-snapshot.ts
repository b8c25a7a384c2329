import { awaitSnapshot } from '../actions/request-snapshot.ts'
import { asProblem } from '../cli-error.ts'
import { fetchSnapshots } from '../queries/backups.ts'
import { fetchCluster } from '../queries/resources.ts'
import type { UpResult } from './bring-up.ts'
import type { Session } from './session.ts'

const LIMIT_MS = 60_000

/**
 * The schedule's first snapshot may be hours away, so one is taken while the pods start. Returns a function
 * that waits for it. The cluster is up either way, so a failure is only reported.
 */
export const startFirstSnapshot = async (
  { progress }: Session,
  { coordinator: { io }, target }: UpResult,
): Promise<() => Promise<void>> => {
  const { name, spec } = await fetchCluster(io, target.name)
  const report = (error: unknown): null => {
    const { message } = asProblem(error)
    progress.print(`${name} has no backup yet, because ${message}. Run drover snapshot create ${name}`)
    return null
  }
  const isNeeded = spec?.snapshots !== false && (await fetchSnapshots(io, name)).length === 0
  const request = isNeeded
    ? await io.client().call('snapshot.take', { params: { name } }).catch(report)
    : null
  return async () => {
    if (request === null) return
    progress.stage('Backing up its first snapshot')
    await awaitSnapshot(io, { id: request.id, cluster: name }, LIMIT_MS).catch(report)
  }
}
