import { commit } from '../../fleet/commit.ts'
import type { Context } from '../../fleet/context.ts'
import type { HostRow } from '../../store/hosts.ts'
import { readSetting } from '../../store/settings.ts'
import { isPlausibleEpoch } from '../../fleet/leadership/epochs.ts'

type Deps = Pick<Context, 'db' | 'state' | 'removals' | 'epoch' | 'log' | 'publishEvent' | 'wallTime'>

/**
 * Records that an active host has seen a higher coordinator start counter (epoch) than ours. Either this
 * database was restored from a backup, or a second coordinator is running. Our epoch isn't raised here,
 * because two coordinators would then keep raising theirs in turn. Nor does this coordinator stop, because a
 * host can report any number.
 */
export const recordNewerEpoch = async (context: Deps, host: HostRow, seen: number): Promise<void> => {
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
