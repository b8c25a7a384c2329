import type { HelloBody } from '@drover/protocol/wire'
import { commit, commitHostReport } from '../../fleet/commit.ts'
import type { CommitDeps, Context } from '../../fleet/context.ts'
import { pauseAfterDatabaseRestore, saveDatabaseRestoreRecord } from '../../fleet/database-restore-hold.ts'
import type { HostRow } from '../../store/hosts.ts'
import { type Fence, readFence, readSetting } from '../../store/settings.ts'
import { hasSeenLaterTerm, isPlausibleEpoch } from '../../fleet/leadership/epochs.ts'

type Deps = CommitDeps & Pick<Context, 'epoch' | 'startedAt' | 'log' | 'wallTime'>

/**
 * The most by which a host's counter can plausibly exceed the database's. A larger lead means that the
 * counter was reset or forged, not that the database was restored.
 */
const MAX_LEAD = 1_000_000

const isAhead = (value: number, ours: number): boolean => value > ours && value - ours <= MAX_LEAD

const isEpochAhead = (context: Deps, hello: HelloBody): boolean =>
  isAhead(hello.maxEpochSeen, context.epoch - 1) || hasSeenLaterTerm(context, hello)

type Evidence = { readonly host: HostRow; readonly hello: HelloBody; readonly hasUnknownOrders: boolean }

const holdOnEvidence = async (context: Deps, { host, hello, hasUnknownOrders }: Evidence): Promise<void> => {
  // When the disk is full, the last connection time exists only in memory.
  const lastSeen = (context.state.hosts.get(host.id) ?? host).lastSeen ?? 0
  // Ignore a host that has connected since this coordinator started. We sent it the current start counter
  // (epoch), so its knowing that value doesn't indicate a restore.
  if (lastSeen >= context.startedAt) return
  const epochSeen = isEpochAhead(context, hello) ? hello.maxEpochSeen : 0
  if (epochSeen === 0 && !hasUnknownOrders) return
  const { restore } = context.state.recovery
  // Record a new database restore, unless the host has been offline since before the last known one. In that
  // case the known restore explains why the host is ahead.
  if (restore === null || lastSeen >= restore.since)
    await pauseAfterDatabaseRestore(context, { detectedBy: host.name, epochSeen })
  else if (epochSeen > restore.epochSeen) await saveDatabaseRestoreRecord(context, { ...restore, epochSeen })
}

/**
 * Returns the initial value of the stored count of steps sent to a new host. It equals the number of steps
 * that the host has already accepted, so that those aren't mistaken for steps missing from the database.
 */
export const initialStepCounter = ({ id, journalCount }: HostRow): readonly Fence[] =>
  isAhead(journalCount, 0) ? [{ resource: `host/${id}`, value: journalCount }] : []

/**
 * Pauses automatic actions if a host's handshake shows that the coordinator's data directory was restored
 * from an older backup. There are two signs: the host already knows the current start counter (epoch), or it
 * has accepted more steps than the database records as signed.
 *
 * `host` is the stored row from before the handshake. Call this under the lock, before any step is sent to
 * the host.
 */
export const detectOlderDatabase = async (context: Deps, host: HostRow, hello: HelloBody): Promise<void> => {
  if (host.state !== 'active') return
  // Compare the number of steps that the coordinator signed for the host with the number that the host says
  // it accepted.
  const resource = `host/${host.id}`
  const signed = await readFence(context.db, resource)
  const accepted = hello.journalHead.count
  const hasLead = isAhead(accepted, signed)
  // Extra steps indicate a restore only if they are new since the host's last handshake. An older difference
  // has another cause, e.g. an earlier enrolment.
  await holdOnEvidence(context, { host, hello, hasUnknownOrders: hasLead && host.journalCount <= signed })
  // Raise the stored step count to the host's, so that a later database restore is detected too.
  if (hasLead) await commitHostReport(context, { fences: [{ resource, value: accepted }] })
}

/**
 * Records that an active host has seen a higher coordinator start counter (epoch) than ours. Either this
 * database was restored from a backup, or a second coordinator is running. Our epoch isn't raised here,
 * because two coordinators would then keep raising theirs in turn. Nor does this coordinator stop, because a
 * host can report any number.
 */
export const recordNewerEpoch = async (
  context: Omit<Deps, 'startedAt'>,
  host: HostRow,
  seen: number,
): Promise<void> => {
  const { epoch, log } = context
  if (host.state !== 'active' || seen <= epoch) return
  const logFields = { host: host.name, epoch, epochSeen: seen }
  if (!isPlausibleEpoch(context, seen))
    return log.error(logFields, "the host reports an epoch implausibly far above this coordinator's: ignored")
  if (seen > ((await readSetting(context.db, 'epoch-seen')) ?? 0))
    await commit(context, { settings: [{ key: 'epoch-seen', value: seen }] })
  log.error(
    logFields,
    'the host has seen a later epoch and refuses orders (order.epoch): stop any second coordinator; if this database was restored from a backup, run `drover-coordinator promote`, then restart the service',
  )
}
