import { type EtcdDefrag, type EtcdStatusResponse, MIN_DEFRAG_GAIN_MB } from '@drover/protocol/etcd'
import { CliError } from '../cli-error.ts'
import type { CliCommand } from '../command.ts'
import { nameArgument } from '../input/arguments.ts'
import { addClusterArgument } from '../input/cluster-argument.ts'
import type { Io } from '../io.ts'
import { DRY_RUN_NOTICE, printResult } from '../output.ts'
import {
  describeDefragResult,
  describeMemberResult,
  nextStepOf,
  renderDefragPreview,
  renderEtcdStatus,
  renderSqliteNotice,
} from '../render/resources/etcd-space.ts'
import { sanitizeText } from '../sanitize-text.ts'
import { LISTS } from '../lists/index.ts'
import { listCommand } from '../lists/print-list.ts'
import { isYes } from '../input/confirm.ts'
import { shouldFollow, WAIT_OPTION, YES_OPTION } from '../input/shared-options.ts'
import { Pending, waitFor } from '../client/wait-for.ts'

type DefragOptions = { readonly dryRun?: true; readonly yes?: true; readonly wait?: true }

const BETWEEN_STEPS = 'working'

const DEFRAG_HELP = `
Members with nothing to gain are skipped. It also works while etcd is full and k3s keeps restarting.
Example: drover etcd defrag home --dry-run`

const fetchStatus = (io: Io, name: string): Promise<EtcdStatusResponse> =>
  io.client().call('etcd.read', { params: { name } })

/** Prints the progress and each member's sizes until the defragmentation ends. */
const follow = (io: Io, name: string, { id }: EtcdDefrag): Promise<EtcdDefrag> => {
  let printed = 0
  return waitFor(io, {
    what: 'the defragmentation',
    poll: async () => {
      const defrag = await io.client().call('etcd.read-defrag', { params: { name } })
      if (defrag.id !== id)
        throw new CliError(1, 'this defragmentation has ended unseen, and another has begun', {
          remedy: `To see the sizes: drover etcd status ${name}`,
        })
      const finished = defrag.members.filter(({ state }) => state !== 'pending')
      for (const member of finished.slice(printed)) io.out(sanitizeText(`${describeMemberResult(member)}\n`))
      printed = finished.length
      if (defrag.progress === null) return defrag
      return new Pending(defrag.progress === BETWEEN_STEPS ? undefined : `  ${defrag.progress}`)
    },
  })
}

const confirm = async (io: Io, name: string): Promise<void> => {
  if (isYes(await io.ask(`\nDefragment etcd of ${name}? [y/N] `))) return
  throw new CliError(3, 'this needs your confirmation; nothing was changed', {
    remedy: `To go ahead: drover etcd defrag ${name} --yes --wait`,
  })
}

/** Compacting can't help a database that is smaller than the minimum gain. */
const isTooSmall = ({ members, alarms }: EtcdStatusResponse): boolean =>
  alarms.length === 0 && members.every(({ sizeMb }) => sizeMb !== null && sizeMb < MIN_DEFRAG_GAIN_MB)

/**
 * Shows what a defragmentation would do, and returns true if there is work to do. Throws if the coordinator
 * refuses to defragment.
 */
const preview = (io: Io, status: EtcdStatusResponse): boolean => {
  const { cluster, datastore, refusal } = status
  if (refusal !== null)
    throw new CliError(3, `${refusal.message}; nothing was changed`, { remedy: nextStepOf(refusal) })
  if (datastore === 'sqlite') io.out(renderSqliteNotice(cluster))
  else if (isTooSmall(status))
    io.out(
      `There is nothing to gain: each etcd database of ${cluster} is smaller than ${String(MIN_DEFRAG_GAIN_MB)} MB.\n`,
    )
  else io.out(sanitizeText(renderDefragPreview(status)))
  return datastore === 'etcd' && !isTooSmall(status)
}

/** Returns the defragmentation to follow, or null if none is started. */
const start = async (
  io: Io,
  status: EtcdStatusResponse,
  options: DefragOptions,
): Promise<EtcdDefrag | null> => {
  const { cluster: name, defrag } = status
  if (defrag?.state === 'running') {
    io.out(`etcd of ${name} is already being defragmented.\n`)
    return options.dryRun === true ? null : defrag
  }
  if (!preview(io, status)) return null
  if (options.dryRun === true) {
    io.out(`${DRY_RUN_NOTICE}\n`)
    return null
  }
  if (options.yes !== true) await confirm(io, name)
  return io.client().call('etcd.defrag', { params: { name } })
}

const defragment = async (io: Io, name: string, options: DefragOptions): Promise<void> => {
  const before = await fetchStatus(io, name)
  printResult(io, { before, defrag: null })
  const started = await start(io, before, options)
  if (started === null) return
  printResult(io, { before, defrag: started })
  if (!shouldFollow(io, options))
    return io.out(`It runs in the background; to see its result: drover etcd status ${name}\n`)
  io.out('\n')
  const defrag = await follow(io, name, started)
  printResult(io, { before, defrag })
  if (defrag.failure !== null)
    throw new CliError(1, defrag.failure.message, { remedy: nextStepOf(defrag.failure) })
  io.out(`${describeDefragResult(name, defrag)}\n`)
}

/** `drover etcd list|status|defrag CLUSTER` */
export const etcd: CliCommand = (group, io) => {
  group
    .description("show how much space a cluster's etcd uses, and free it")
    .addHelpText('after', '\nExample: drover etcd status home')
  listCommand(LISTS.members)(group.command('list').description("list a cluster's etcd members"), io)
  addClusterArgument(group.command('status'), io)
    .description("show etcd's members, leader, sizes, quota and alarms")
    .addHelpText('after', '\nExample: drover etcd status home')
    .action(async (name: string) => {
      const status = await fetchStatus(io, name)
      printResult(io, status, sanitizeText(renderEtcdStatus(status, io.now())))
    })
  group
    .command('defrag')
    .description('compact etcd, defragment its members one at a time, and clear a NOSPACE alarm')
    .argument('<cluster>', 'name of the cluster', nameArgument)
    .option('--dry-run', 'only show what it would do')
    .option(...YES_OPTION)
    .option(...WAIT_OPTION)
    .addHelpText('after', DEFRAG_HELP)
    .action((name: string, options: DefragOptions) => defragment(io, name, options))
}
