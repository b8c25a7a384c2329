import { DroverError } from '@drover/protocol'
import { lastFatalLine, lastLogMessage } from '../../core/k3s/log-lines.ts'
import { withStartProgress } from '../../core/k3s/start-progress.ts'
import type { HostReader, HostWriter } from '../../host/host.ts'
import { runAsUnit } from '../../host/transient-units.ts'
import { joinPath } from '../../host/path.ts'
import { DATASTORE_PATHS, K3S_SERVER_FOLDER, rollbackCopyPath } from '../../host/read/datastore.ts'
import { HOST_PATHS, latestBinaryPath } from '../../host/read/k3s-markers.ts'
import { snapshotFile } from '../../host/read/snapshots.ts'
import type { StepContext } from '../shared/step.ts'
import { poll, skipRepeatedMessages } from '../../host/poll.ts'
import { clearDatastore, stopAndDisableServer } from './server-state.ts'

type Context = StepContext<'k3s.restore'>

/**
 * The unit that runs `k3s server --cluster-reset` to create a one-member cluster from a snapshot. It outlives
 * the agent.
 */
const clusterResetUnitName = ({ params }: Context): string => `drover-k3s-reset-${String(params.incarnation)}`

/** Long enough for a few GB. k3s has no limit of its own. */
const TIMEOUT_SECONDS = 1500

/** The status of the cluster reset. A unit that succeeded stays `exited` until it is stopped. */
type ResetStatus = 'none' | 'running' | 'done' | 'failed'

const readResetStatus = async (host: HostReader, context: Context): Promise<ResetStatus> => {
  const { active, sub } = await host.units.state(clusterResetUnitName(context))
  if (active === 'failed') return 'failed'
  if (active === 'inactive') return 'none'
  return active === 'active' && sub === 'exited' ? 'done' : 'running'
}

/** Removes the cluster reset unit from systemd. Its result is in the datastore. */
export const removeClusterResetUnit = async (host: HostWriter, context: Context): Promise<void> => {
  const reset = await readResetStatus(host, context)
  if (reset === 'none') return
  if (reset !== 'failed') await host.units.stop(clusterResetUnitName(context))
  else await host.units.resetFailed(clusterResetUnitName(context))
}

/** True while systemd still knows the cluster reset unit. */
export const hasClusterResetUnit = async (host: HostReader, context: Context): Promise<boolean> =>
  (await readResetStatus(host, context)) !== 'none'

/**
 * k3s refuses a reset if its settings name a server to join, so an empty `--server=` overrides them. `binary`
 * is the k3s that will run on the restored data.
 */
const command = (binary: string, { params }: Context): readonly string[] => [
  binary,
  'server',
  '--server=',
  // With `etcd-s3`, k3s would look for the snapshot in the bucket.
  '--etcd-s3=false',
  '--cluster-reset',
  `--cluster-reset-restore-path=${snapshotFile({ name: params.snapshot, datastore: 'etcd' })}`,
]

const PROPERTIES = [
  'RemainAfterExit=yes',
  'KillMode=control-group',
  'WorkingDirectory=/',
  'UMask=0077',
  `RuntimeMaxSec=${String(TIMEOUT_SECONDS)}`,
] as const

const OWN_TOKEN = joinPath(K3S_SERVER_FOLDER, 'token')

/**
 * Creates server/token if it is missing, as on a host that wasn't a server before. k3s won't restore without
 * it, even though it reads the token from another file. k3s rewrites server/token at every start.
 */
const ensureTokenFile = async (host: HostWriter): Promise<void> => {
  if (await host.files.has(OWN_TOKEN)) return
  await host.files.makeFolder(K3S_SERVER_FOLDER, 0o700)
  await host.files.write(OWN_TOKEN, (await host.files.text(HOST_PATHS.serverToken)) ?? '', 0o600)
}

const launch = async (host: HostWriter, context: Context): Promise<void> => {
  await ensureTokenFile(host)
  await runAsUnit(host.tools, {
    unit: clusterResetUnitName(context),
    properties: PROPERTIES,
    command: command(await latestBinaryPath(host), context),
  })
}

const POLL_INTERVAL_MS = 500

const failure = (lines: readonly string[]): DroverError => {
  const reason = lastFatalLine(lines.join('\n')) ?? lastLogMessage(lines)
  return new DroverError(
    'k3s.reset',
    `k3s couldn't create a cluster from the snapshot: ${reason === '' ? 'no output' : reason}`,
    { evidence: lines.slice(-40).join('\n') },
  )
}

const waitForReset = async (host: HostReader, context: Context): Promise<void> => {
  const report = skipRepeatedMessages(context.reportProgress)
  await poll(host, { intervalMs: POLL_INTERVAL_MS }, async () => {
    const reset = await readResetStatus(host, context)
    const { lines } = await host.units.log(clusterResetUnitName(context), '')
    if (reset === 'done') return true
    if (reset !== 'running') throw failure(lines)
    report(withStartProgress('k3s is creating a one-member cluster from the snapshot', lines))
    if (context.signal.aborted)
      throw new DroverError('step.timeout', withStartProgress("k3s hasn't finished", lines))
    return false
  })
}

/**
 * Replaces the datastore with a one-member etcd cluster that `k3s --cluster-reset` creates from the snapshot,
 * and keeps the old data as a rollback copy. On a retry, it waits for a reset that is still running, or
 * restarts an interrupted one.
 */
export const restoreEtcdSnapshot = async (host: HostWriter, context: Context): Promise<void> => {
  const reset = await readResetStatus(host, context)
  if (reset === 'none' || reset === 'failed') {
    context.reportProgress('stopping k3s')
    await stopAndDisableServer(host)
    await removeClusterResetUnit(host, context)
    await clearDatastore(host, rollbackCopyPath(context.params.incarnation))
    await launch(host, context)
  }
  await waitForReset(host, context)
  if (!(await host.files.has(DATASTORE_PATHS.wal)))
    throw new DroverError('k3s.reset', `k3s reports that it's done, but ${DATASTORE_PATHS.wal} doesn't exist`)
}
