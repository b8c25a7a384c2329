import { DroverError } from '@drover/protocol'
import { lastSaid } from '../../core/k3s/start-faults.ts'
import { withProgress } from '../../core/k3s/start-progress.ts'
import { lastFatalLine } from '../../core/parse/fatal-line.ts'
import type { HostReader, HostWriter } from '../../host/host.ts'
import { runAsUnit } from '../../host/run-as-unit.ts'
import { below } from '../../host/path.ts'
import { DATASTORE, K3S_SERVER } from '../../host/read/datastore.ts'
import { AT, latestBinary } from '../../host/read/k3s-marks.ts'
import { dataAside } from '../../host/read/asides.ts'
import { snapshotFile } from '../../host/read/snapshots.ts'
import type { StepContext } from '../step.ts'
import { stopServer } from './stop-server.ts'

type Context = StepContext<'k3s.restore'>

/**
 * The unit that runs `k3s server --cluster-reset` to create a one-member cluster from a snapshot. It outlives
 * the agent.
 */
export const resetUnit = ({ params }: Context): string => `drover-k3s-reset-${String(params.incarnation)}`

/** Long enough for a few GB. k3s has no limit of its own. */
const LIMIT_S = 1500

/** The status of the cluster reset. A unit that succeeded stays `exited` until it is stopped. */
type Reset = 'none' | 'running' | 'done' | 'failed'

const readReset = async (host: HostReader, context: Context): Promise<Reset> => {
  const { active, sub } = await host.units.state(resetUnit(context))
  if (active === 'failed') return 'failed'
  if (active === 'inactive') return 'none'
  return active === 'active' && sub === 'exited' ? 'done' : 'running'
}

/** Removes the cluster reset unit from systemd. Its result is in the datastore. */
export const endReset = async (host: HostWriter, context: Context): Promise<void> => {
  const reset = await readReset(host, context)
  if (reset === 'none') return
  if (reset !== 'failed') await host.units.stop(resetUnit(context))
  else await host.units.resetFailed(resetUnit(context))
}

/** True while systemd still knows the cluster reset unit. */
export const hasReset = async (host: HostReader, context: Context): Promise<boolean> =>
  (await readReset(host, context)) !== 'none'

/**
 * k3s refuses a reset if its settings name a server to join, so an empty `--server=` overrides them. `binary`
 * is the k3s that will run on the restored data.
 */
const command = (binary: string, { params }: Context): readonly string[] => [
  binary,
  'server',
  '--server=',
  '--cluster-reset',
  `--cluster-reset-restore-path=${snapshotFile({ name: params.snapshot, datastore: 'etcd' })}`,
]

const PROPERTIES = [
  'RemainAfterExit=yes',
  'KillMode=control-group',
  'WorkingDirectory=/',
  'UMask=0077',
  `RuntimeMaxSec=${String(LIMIT_S)}`,
] as const

const OWN_TOKEN = below(K3S_SERVER, 'token')

/**
 * On a host that wasn't a server before, k3s refuses to restore without this file, although it takes the
 * token from the file named in its settings. k3s rewrites this one at every start.
 */
const giveToken = async (host: HostWriter): Promise<void> => {
  if (await host.files.has(OWN_TOKEN)) return
  await host.files.makeFolder(K3S_SERVER, 0o700)
  await host.files.write(OWN_TOKEN, (await host.files.text(AT.serverToken)) ?? '', 0o600)
}

const launch = async (host: HostWriter, context: Context): Promise<void> => {
  await giveToken(host)
  await runAsUnit(host.tools, {
    unit: resetUnit(context),
    properties: PROPERTIES,
    command: command(await latestBinary(host), context),
  })
}

/**
 * If the rollback copy already exists, any current data comes from an interrupted reset and can be deleted.
 */
const clear = async (host: HostWriter, context: Context): Promise<void> => {
  const aside = dataAside(context.params.incarnation)
  await endReset(host, context)
  if (await host.files.has(aside)) await host.files.removeTree(DATASTORE.folder)
  else if (await host.files.has(DATASTORE.folder)) await host.files.rename(DATASTORE.folder, aside)
}

const POLL = 500

const failure = (lines: readonly string[]): DroverError => {
  const words = lastFatalLine(lines.join('\n')) ?? lastSaid(lines)
  return new DroverError(
    'k3s.reset',
    `k3s couldn't create a cluster from the snapshot: ${words === '' ? 'no output' : words}`,
    { evidence: lines.slice(-40).join('\n') },
  )
}

const awaitEnd = async (host: HostReader, context: Context): Promise<void> => {
  let before = ''
  for (;;) {
    const reset = await readReset(host, context)
    const { lines } = await host.units.log(resetUnit(context), '')
    if (reset === 'done') return
    if (reset !== 'running') throw failure(lines)
    const said = withProgress('k3s is creating a one-member cluster from the snapshot', lines)
    if (said !== before) context.say(said)
    before = said
    if (context.signal.aborted)
      throw new DroverError('step.timeout', withProgress("k3s hasn't finished", lines))
    await host.pause(POLL)
  }
}

/**
 * Replaces the datastore with a one-member cluster that k3s creates from the snapshot, and keeps the old data
 * as a rollback copy. Waits for a reset that outlived its step, and restarts an interrupted one.
 */
export const putEtcdBack = async (host: HostWriter, context: Context): Promise<void> => {
  const reset = await readReset(host, context)
  if (reset === 'none' || reset === 'failed') {
    context.say('stopping k3s')
    await stopServer(host)
    await clear(host, context)
    await launch(host, context)
  }
  await awaitEnd(host, context)
  if (!(await host.files.has(DATASTORE.wal)))
    throw new DroverError('k3s.reset', `k3s reports that it's done, but ${DATASTORE.wal} doesn't exist`)
}
