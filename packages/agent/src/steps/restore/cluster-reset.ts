import { DroverError } from '@drover/protocol'
import { lastFatalLine, lastLogMessage } from '../../core/k3s/log-lines.ts'
import { withStartProgress } from '../../core/k3s/start-progress.ts'
import type { HostReader, HostWriter } from '../../host/host.ts'
import { runAsUnit } from '../../host/transient-units.ts'
import { type AbsolutePath, joinPath } from '../../host/path.ts'
import { DATASTORE_PATHS, K3S_SERVER_FOLDER, rollbackCopyPath } from '../../host/read/datastore.ts'
import { HOST_PATHS, latestBinaryPath } from '../../host/read/k3s-markers.ts'
import type { StepContext } from '../shared/step.ts'
import { poll, skipRepeatedMessages } from '../../host/poll.ts'
import { clearDatastore, stopAndDisableServer } from './server-state.ts'

type Context = StepContext<'k3s.restore'>

/**
 * The units that run `k3s server --cluster-reset`, and outlive the agent. `reset` creates a one-member
 * cluster from a snapshot, and `replay` from an etcd log.
 */
const RESET_KINDS = ['replay', 'reset'] as const
type Kind = (typeof RESET_KINDS)[number]

const unitName = ({ params }: Context, kind: Kind): string =>
  `drover-k3s-${kind}-${String(params.incarnation)}`

/** Long enough for a few GB. k3s has no limit of its own. */
const TIMEOUT_SECONDS = 1500

/** The status of the cluster reset. A unit that succeeded stays `exited` until it is stopped. */
type ResetStatus = 'none' | 'running' | 'done' | 'failed'

const readResetStatus = async (host: HostReader, unit: string): Promise<ResetStatus> => {
  const { active, sub } = await host.units.state(unit)
  if (active === 'failed') return 'failed'
  if (active === 'inactive') return 'none'
  return active === 'active' && sub === 'exited' ? 'done' : 'running'
}

/** Removes the cluster reset units from systemd. Their result is in the datastore. */
export const removeClusterResetUnits = async (host: HostWriter, context: Context): Promise<void> => {
  for (const unit of RESET_KINDS.map((kind) => unitName(context, kind))) {
    const reset = await readResetStatus(host, unit)
    if (reset === 'failed') await host.units.resetFailed(unit)
    else if (reset !== 'none') await host.units.stop(unit)
  }
}

/** True while systemd still knows the unit that has restored the snapshot. */
export const hasClusterResetUnit = async (host: HostReader, context: Context): Promise<boolean> =>
  (await readResetStatus(host, unitName(context, 'reset'))) !== 'none'

/** What a reset starts from: a snapshot's file, or the data that `placeData` puts into the empty datastore. */
export type ResetSource = { readonly snapshot: AbsolutePath } | { readonly placeData: () => Promise<void> }

/**
 * k3s refuses a reset if its settings name a server to join, so an empty `--server=` overrides them. `binary`
 * is the k3s that will run on the restored data.
 */
const command = (binary: string, source: ResetSource): readonly string[] => [
  binary,
  'server',
  '--server=',
  // With `etcd-s3`, k3s would look for the snapshot in the bucket.
  '--etcd-s3=false',
  '--cluster-reset',
  ...('snapshot' in source ? [`--cluster-reset-restore-path=${source.snapshot}`] : []),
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

const launch = async (host: HostWriter, unit: string, source: ResetSource): Promise<void> => {
  if ('placeData' in source) await source.placeData()
  await ensureTokenFile(host)
  await runAsUnit(host.tools, {
    unit,
    properties: PROPERTIES,
    command: command(await latestBinaryPath(host), source),
  })
}

const POLL_INTERVAL_MS = 500

const failure = (from: string, lines: readonly string[]): DroverError => {
  const reason = lastFatalLine(lines.join('\n')) ?? lastLogMessage(lines)
  return new DroverError(
    'k3s.reset',
    `k3s couldn't create a cluster from ${from}: ${reason === '' ? 'no output' : reason}`,
    { evidence: lines.slice(-40).join('\n') },
  )
}

const waitForReset = async (host: HostReader, context: Context, kind: Kind): Promise<void> => {
  const unit = unitName(context, kind)
  const from = kind === 'reset' ? 'the snapshot' : 'the etcd log'
  const report = skipRepeatedMessages(context.reportProgress)
  await poll(host, { intervalMs: POLL_INTERVAL_MS }, async () => {
    const reset = await readResetStatus(host, unit)
    const { lines } = await host.units.log(unit, '')
    if (reset === 'done') return true
    if (reset !== 'running') throw failure(from, lines)
    report(withStartProgress(`k3s is creating a one-member cluster from ${from}`, lines))
    if (context.signal.aborted)
      throw new DroverError('step.timeout', withStartProgress("k3s hasn't finished", lines))
    return false
  })
}

/**
 * Replaces the datastore with a one-member etcd cluster that `k3s --cluster-reset` creates, and keeps the old
 * data as a rollback copy. On a retry, it waits for a reset that is still running, or restarts an interrupted
 * one.
 */
export const resetCluster = async (
  host: HostWriter,
  context: Context,
  source: ResetSource,
): Promise<void> => {
  const kind = 'snapshot' in source ? 'reset' : 'replay'
  const reset = await readResetStatus(host, unitName(context, kind))
  if (reset === 'none' || reset === 'failed') {
    context.reportProgress('stopping k3s')
    await stopAndDisableServer(host)
    await removeClusterResetUnits(host, context)
    await clearDatastore(host, rollbackCopyPath(context.params.incarnation))
    await launch(host, unitName(context, kind), source)
  }
  await waitForReset(host, context, kind)
  if (!(await host.files.has(DATASTORE_PATHS.wal)))
    throw new DroverError('k3s.reset', `k3s reports that it's done, but ${DATASTORE_PATHS.wal} doesn't exist`)
}
