import type { PlanResponse } from '@drover/protocol'
import { CliError } from '../cli-error.ts'
import { confirmByTypingName } from '../input/confirm.ts'
import type { Io } from '../io.ts'
import type { ApprovalOptions } from './execute-plan.ts'
import { withFetchedBackup } from './wait-for-fetch.ts'
import { Pending, waitFor } from '../client/wait-for.ts'

export type BoxOptions = ApprovalOptions & {
  /** False starts with an empty cluster instead of the dead box's backup. */
  readonly restore?: boolean
  readonly confirm?: string
}

type Replacement = { readonly dead: string; readonly successor: string; readonly cluster: string }

const CONNECT_TIMEOUT_MS = 120_000

/**
 * Waits until a host is online and has reported its firewall and network, which planning needs. A host that
 * was pending reports them only after it reconnects.
 */
const waitForReports = (io: Io, name: string): Promise<void> =>
  waitFor(io, {
    what: name,
    poll: async () => {
      const { online, firewall, inventory } = await io.client().call('host.read', { params: { name } })
      const isReported = online && firewall !== null && inventory.network !== undefined
      return isReported ? undefined : new Pending(`Waiting for ${name} to connect …`)
    },
    limitMs: CONNECT_TIMEOUT_MS,
    onTimeout: () =>
      new CliError(1, `${name} isn't connected`, {
        remedy: 'Check its power and network, then run the command again.',
      }),
  })

/** Plans the move of a dead box's cluster to a new box, from its newest backup unless `restore` is false. */
export const planBoxReplacement = async (
  io: Io,
  { dead, successor, cluster }: Replacement,
  { restore = true, confirm: given }: BoxOptions,
): Promise<PlanResponse> => {
  const warning = `Cluster ${cluster} starts empty on ${successor}. Its secrets stay, and its backups expire as usual.`
  if (!restore) await confirmByTypingName(io, { name: cluster, warning, given })
  const request = (): Promise<PlanResponse> =>
    withFetchedBackup(io, cluster, () =>
      io
        .client()
        .call('template.replace-box', { params: { name: dead }, body: { with: successor, restore } }),
    )
  try {
    return await request().catch(async (error: unknown) => {
      if (!(error instanceof CliError) || error.code !== 'host.offline') throw error
      await waitForReports(io, successor)
      return request()
    })
  } catch (error) {
    if (!(error instanceof CliError) || !/^(?:snapshot|copy)\./.test(error.code ?? '')) throw error
    const empty = `To start with an empty cluster instead: drover replace host ${dead} --with ${successor} --no-restore`
    throw new CliError(error.exitCode, error.message, { remedy: `${error.remedy}\n${empty}`.trim() })
  }
}
