import type { DrillRequest, DrillResult, RunningDrill } from '@drover/protocol/backups'
import { formatDuration, pluralize } from '@drover/protocol/summary'
import { waitForSnapshotBackup } from '../../actions/wait-for-snapshot-backup.ts'
import { CliError, nullOnCliError } from '../../cli-error.ts'
import type { CliCommand } from '../../command.ts'
import { addClusterArgument } from '../../input/cluster-argument.ts'
import { fetchSnapshots } from '../../queries/backups.ts'
import type { Io } from '../../io.ts'
import { formatAge } from '../../render/text/units.ts'
import { printResult } from '../../output.ts'
import { alwaysWaitsOption } from '../../input/shared-options.ts'
import { Pending, waitFor } from '../../client/wait-for.ts'

const NEW_SNAPSHOT_AGE_MS = 300_000
const BACKUP_WAIT_MS = 60_000

const HELP = `
Starts a second, isolated k3s on the backup, on one of the cluster's servers, and restores a sample of the
volume backups. The cluster isn't changed.
Exits with 0 only if both were restored.
Example: drover backup verify home --from coordinator`

/**
 * Waits for the backup of a snapshot that was just taken. Otherwise a drill right after `drover snapshot
 * create` would test an older backup, or find none.
 */
const waitForPendingBackup = async (io: Io, name: string): Promise<void> => {
  const all = (await fetchSnapshots(io, name).catch(nullOnCliError)) ?? []
  const good = all.filter(({ grade }) => grade === 'consistent')
  const [newest] = good.toSorted((a, b) => b.at - a.at)
  if (newest === undefined || io.now() - newest.at > NEW_SNAPSHOT_AGE_MS) return
  if (!good.some((one) => one.name === newest.name && one.copied !== null))
    await waitForSnapshotBackup(io, newest, BACKUP_WAIT_MS)
}

const waitForResult = (io: Io, name: string, { id }: RunningDrill): Promise<DrillResult> =>
  waitFor(io, {
    what: 'the drill',
    poll: async () => {
      const { running, last } = await io.client().call('drill.read', { params: { name } })
      if (last?.id === id) return last
      if (running?.id === id) return new Pending(`  ${running.progress}`)
      throw new CliError(1, 'the drill ended without a result, because the coordinator was restarted', {
        remedy: `Start it again: drover backup verify ${name}`,
      })
    },
  })

const errorOf = (name: string, { outcome, backup, location, host, reason }: DrillResult): CliError => {
  const again = `drover backup verify ${name}`
  if (outcome === 'skipped')
    return new CliError(1, `the drill was skipped: ${reason ?? ''}`, {
      remedy: `Fix that, then run: ${again}`,
    })
  const where = host === null ? '' : ` on ${host}`
  return new CliError(1, `backup ${backup} from ${location} failed the drill${where}: ${reason ?? ''}`, {
    remedy: `Take a new snapshot with drover snapshot create ${name}, and once it is backed up, run: ${again}`,
  })
}

const describePassed = ({
  location,
  host,
  objects,
  recordedObjects,
  durationMs,
  volume,
}: DrillResult): string =>
  `The backup from ${location} restores: k3s started on ${host ?? ''} with ${pluralize(objects ?? 0, 'object')} (${String(recordedObjects)} recorded) and read its Secrets. ${volume === undefined ? '' : `The volume backups are intact, and a sample of ${volume} restores. `}The drill took ${formatDuration(durationMs)}.\n`

/** `drover backup verify CLUSTER [--backup NAME] [--from LOCATION]`, added to the `backup` group. */
export const backupVerify: CliCommand = (command, io) => {
  addClusterArgument(command, io)
    .description('prove that a backup restores, with a restore drill')
    .option('--backup <name>', "a backup's id, or the name of its snapshot (default: the newest)")
    .option('--from <location>', 'a target, a host or "coordinator" (default: the furthest)')
    .addOption(alwaysWaitsOption())
    .addHelpText('after', HELP)
    .action(async (name: string, { backup, from }: DrillRequest) => {
      if (from === undefined) await waitForPendingBackup(io, name)
      const drill = await io.client().call('drill.start', { params: { name }, body: { backup, from } })
      const taken = formatAge(io.now(), drill.takenAt)
      io.err(`Testing backup ${drill.backup} of ${name} (snapshot ${drill.snapshot}, taken ${taken})\n`)
      const result = await waitForResult(io, name, drill)
      printResult(io, result, result.outcome === 'passed' ? describePassed(result) : '')
      if (result.outcome !== 'passed') throw errorOf(name, result)
    })
}
