import { requestSnapshot } from '../actions/request-snapshot.ts'
import { asProblem } from '../cli-error.ts'
import { overrideIo } from '../override-io.ts'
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
  const snapshots = await io.client().call('snapshot.list')
  if (spec?.snapshots === false || snapshots.some(({ cluster }) => cluster === name)) return async () => {}
  const failure = requestSnapshot(overrideIo(io, { err: () => undefined }), name, LIMIT_MS).then(
    () => null,
    asProblem,
  )
  return async () => {
    progress.stage('Backing up its first snapshot')
    const error = await failure
    if (error !== null)
      progress.print(
        `${name} has no backup yet, because ${error.message}. Run drover snapshot create ${name}`,
      )
  }
}
