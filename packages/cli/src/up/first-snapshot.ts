import { requestSnapshot } from '../actions/request-snapshot.ts'
import { CliError } from '../cli-error.ts'
import { fetchCluster } from '../queries/resources.ts'
import type { UpResult } from './bring-up.ts'
import type { Session } from './session.ts'

const LIMIT_MS = 60_000

/**
 * The schedule's first snapshot may be hours away. The cluster is up either way, so a failure is only
 * reported.
 */
export const takeFirstSnapshot = async (
  { progress }: Session,
  { coordinator: { io }, target }: UpResult,
): Promise<void> => {
  const { name, spec } = await fetchCluster(io, target.name)
  const snapshots = await io.client().call('snapshot.list')
  if (spec?.snapshots === false || snapshots.some(({ cluster }) => cluster === name)) return
  progress.stage('Backing up its first snapshot')
  await requestSnapshot(io, name, LIMIT_MS).catch((error: unknown) => {
    if (!(error instanceof CliError)) throw error
    progress.print(`${name} has no backup yet, because ${error.message}. Run drover snapshot create ${name}`)
  })
}
