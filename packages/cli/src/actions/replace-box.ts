import type { ClusterResponse } from '@drover/protocol'
import { CliError, nullIfNotFound } from '../cli-error.ts'
import { confirmByTypingName } from '../input/confirm.ts'
import type { Io } from '../io.ts'
import { type ApprovalOptions, approvePlan, executePlan, printPlan } from './execute-plan.ts'
import { offerVolumeRestore } from './restore-volumes.ts'
import { withFetchedBackup } from './wait-for-fetch.ts'

export type BoxOptions = ApprovalOptions & {
  /** False starts with an empty cluster instead of the dead box's backup. */
  readonly restore?: boolean
  readonly confirm?: string
}

type Replacement = { readonly dead: string; readonly successor: string; readonly cluster: string }

const CONNECT_TIMEOUT_MS = 120_000

/** Returns the host's cluster if the cluster comes from a template and has no other host. */
export const findBoxCluster = async (io: Io, name: string): Promise<ClusterResponse | null> => {
  const { cluster } = await io.client().call('host.read', { params: { name } })
  const found =
    cluster === null
      ? null
      : await io
          .client()
          .call('cluster.read', { params: { name: cluster } })
          .catch(nullIfNotFound)
  return found?.template !== undefined && found.members.length === 1 ? found : null
}

/**
 * Waits until a host is online and has reported its firewall and network, which planning needs. A host that
 * was pending reports them only after it reconnects.
 */
const waitForReports = async (io: Io, name: string): Promise<void> => {
  const deadline = io.now() + CONNECT_TIMEOUT_MS
  for (let polls = 0; io.now() < deadline; polls += 1) {
    const { online, firewall, inventory } = await io.client().call('host.read', { params: { name } })
    if (online && firewall !== null && inventory.network !== undefined) return
    if (polls === 0) io.err(`Waiting for ${name} to connect …\n`)
    await io.sleep(1000)
  }
  throw new CliError(1, `${name} isn't connected`, {
    remedy: 'Check its power and network, then run the command again.',
  })
}

const restoreOntoSuccessor = async (
  io: Io,
  { dead, successor, cluster }: Replacement,
  options: BoxOptions,
): Promise<void> => {
  const request = { params: { name: cluster }, body: { snapshot: null, onto: successor } }
  const plan = await withFetchedBackup(io, cluster, () =>
    io.client().call('snapshot.restore', request),
  ).catch((error: unknown) => {
    if (!(error instanceof CliError)) throw error
    const empty = `To start with an empty cluster instead: drover replace host ${dead} --with ${successor} --no-restore`
    throw new CliError(error.exitCode, error.message, { remedy: `${error.remedy}\n${empty}`.trim() })
  })
  await executePlan(io, plan, options)
  await offerVolumeRestore(io, plan, options)
}

const startEmpty = async (
  io: Io,
  { dead, successor, cluster: name }: Replacement,
  { confirm: given }: BoxOptions,
): Promise<void> => {
  const warning = `This deletes cluster ${name}, and its template creates an empty one on ${successor}. Its backups stay.`
  const confirm = await confirmByTypingName(io, { name, warning, given })
  const plan = await io
    .client()
    .call('cluster.delete', { params: { name }, body: { confirm, without: [dead] } })
  printPlan(io, plan)
  await approvePlan(io, plan, true)
  await io.client().call('host.approve', { params: { name: successor } })
  io.out(
    `${successor} is admitted, and gets its cluster in a moment. To follow that: drover status --watch\n`,
  )
}

/**
 * Moves a dead box's labels and cluster to a new box. The cluster is restored from its newest backup, unless
 * `restore` is false.
 */
export const replaceBox = async (io: Io, replacement: Replacement, options: BoxOptions): Promise<void> => {
  const { dead, successor } = replacement
  await io.client().call('template.hand-over', { params: { name: dead }, body: { with: successor } })
  io.out(`${successor} now has the labels of ${dead}.\n`)
  await waitForReports(io, successor)
  await (options.restore === false ? startEmpty : restoreOntoSuccessor)(io, replacement, options)
  io.out(`Keep ${dead} off. To revoke its key: drover delete host ${dead}\n`)
}
