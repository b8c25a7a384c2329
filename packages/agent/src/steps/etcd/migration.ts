import { DroverError, k3sUnitOf } from '@drover/protocol'
import { lastFatalLine, lastLogMessage } from '../../core/k3s/log-lines.ts'
import { withStartProgress } from '../../core/k3s/start-progress.ts'
import type { HostReader, HostWriter } from '../../host/host.ts'
import { isUnitStopped, type UnitState } from '../../host/units.ts'
import { readDatastoresOnDisk } from '../../host/read/datastore.ts'
import { readK3sStartRecord } from '../../host/read/k3s-markers.ts'
import { createPauseUntilReady, openStartLog } from '../k3s/wait-until-up.ts'
import type { StepContext } from '../shared/step.ts'
import { poll, skipRepeatedMessages } from '../../host/poll.ts'
import { absolutePath } from '../../host/path.ts'
import {
  countObjects,
  describeMissingObjects,
  isPersistentKey,
  KUBERNETES_KEY_PREFIX,
  type KubernetesObjectCounts,
  withoutTransientResources,
} from '../../core/etcd/object-counts.ts'

const UNIT = k3sUnitOf('server')
const POLL_INTERVAL_MS = 1_000

/**
 * A unit can still look stopped just after a start request. It has only exited if its invocation id changed
 * too.
 */
const hasExited = (unit: UnitState, before: string): boolean =>
  isUnitStopped(unit) && unit.invocation !== before

const exitError = (unit: UnitState, lines: readonly string[]): DroverError =>
  new DroverError(
    'k3s.to-etcd',
    `k3s stopped before it was up on etcd: ${lastFatalLine(lines.join('\n')) ?? (lastLogMessage(lines) || `its service is ${unit.active}`)}`,
    {
      evidence: lines.slice(-40).join('\n'),
    },
  )

/** A start fault without a code of its own is reported as a failed migration. */
const asMigrationError = (error: unknown): never => {
  if (!(error instanceof DroverError) || error.code !== 'k3s.start') throw error
  throw new DroverError('k3s.to-etcd', error.message, { evidence: error.evidence })
}

/** Derives a progress message from the log, in which k3s mentions each object that it migrates. */
const progressMessage = (lines: readonly string[]): string => {
  const moved = lines.filter((line) => line.includes('Migrating etcd key')).length
  return moved > 0 ? 'k3s is moving the objects to etcd' : withStartProgress('k3s is starting on etcd', lines)
}

/**
 * Waits until k3s is up and has migrated its objects to etcd. Throws a k3s.* error with k3s's log message as
 * soon as it exits, because systemd won't restart it.
 */
export const waitForEtcdMigration = async (
  host: HostReader,
  context: StepContext<'k3s.to-etcd'>,
): Promise<void> => {
  const { cursor, before } = (await readK3sStartRecord(host)) ?? { cursor: '', before: '' }
  const log = openStartLog(host, 'server', cursor)
  const report = skipRepeatedMessages(context.reportProgress)
  await poll(await createPauseUntilReady(host), { intervalMs: POLL_INTERVAL_MS }, async () => {
    const unit = await host.units.state(UNIT)
    if (unit.active === 'active' || context.signal.aborted) return true
    await log.poll(unit).catch(asMigrationError)
    if (hasExited(unit, before)) throw exitError(unit, log.lines)
    report(progressMessage(log.lines))
    return false
  })
  const { sqlite } = await readDatastoresOnDisk(host)
  if (sqlite) throw new DroverError('k3s.to-etcd', "k3s didn't move all objects to etcd")
}

/**
 * The drop-in that stops systemd from restarting k3s. A reboot removes it from /run, but k3s still doesn't
 * start then, because its unit is also disabled.
 */
const NO_RESTART_DROP_IN = absolutePath('/run/systemd/system/k3s.service.d/90-drover-once.conf')

/** True while systemd only starts k3s on request. */
export const isAutoStartDisabled = (host: HostReader): Promise<boolean> => host.files.has(NO_RESTART_DROP_IN)

/** Stops systemd from starting k3s automatically, whether at boot or after it exits. */
export const disableAutoStart = async (host: HostWriter): Promise<void> => {
  await host.files.write(
    NO_RESTART_DROP_IN,
    '# Written by Drover for one start of k3s.\n[Service]\nRestart=no\n',
    0o644,
  )
  await host.units.reload()
  if ((await host.units.state(UNIT)).enabled) await host.units.disable(UNIT)
}

/** Undoes `disableAutoStart`: systemd restarts k3s when it exits and, if `enabled` is set, starts it at boot. */
export const restoreAutoStart = async (host: HostWriter, enabled: boolean): Promise<void> => {
  await host.files.remove(NO_RESTART_DROP_IN)
  await host.units.reload()
  if (enabled && !(await host.units.state(UNIT)).enabled) await host.units.enable(UNIT)
}

/** The number of objects and resource types that were compared. */
export type MigrationCounts = { readonly objects: number; readonly resources: number }

const CURRENT_REVISION = 0

/**
 * The etcd revision at which the last object was migrated, or null if etcd no longer has it. k3s serves no
 * requests while it migrates, so that revision holds exactly the migrated objects, whatever controllers did
 * later.
 */
const readMigrationRevision = async (host: HostReader, keys: readonly string[]): Promise<number | null> => {
  const last = [keys.toSorted().at(-1), keys.at(-1)].filter((key) => key !== undefined)
  const made = await Promise.all(last.map((key) => host.etcd.createRevision(key)))
  const revision = made.includes(null) ? null : Math.max(...made.map((one) => one ?? CURRENT_REVISION))
  return revision === null || (await host.etcd.count(KUBERNETES_KEY_PREFIX, revision)) === null
    ? null
    : revision
}

const MAX_COUNT_ATTEMPTS = 20

const countInEtcd = async (host: HostReader, resource: string, revision: number): Promise<number> => {
  const count = await poll(
    host,
    { intervalMs: 500, retries: MAX_COUNT_ATTEMPTS - 1, until: (last) => last !== null },
    () => host.etcd.count(`${KUBERNETES_KEY_PREFIX}${resource}/`, revision),
  )
  if (count !== null) return count
  throw new DroverError('k3s.objects', `etcd doesn't report the number of ${resource}`)
}

/**
 * Compares per-resource object counts in SQLite and etcd, and throws k3s.objects if some are missing. Objects
 * with a TTL (events, masterleases) are skipped because they expire. If etcd no longer has the revision of
 * the migration, resources that controllers delete are skipped too.
 */
export const verifyMigratedObjects = async (
  host: HostReader,
  keys: readonly string[],
): Promise<MigrationCounts> => {
  const moved = keys.filter(isPersistentKey)
  const revision = await readMigrationRevision(host, moved)
  const sqliteCounts: KubernetesObjectCounts =
    revision === null ? withoutTransientResources(countObjects(moved)) : countObjects(moved)
  const etcdCounts: Record<string, number> = {}
  for (const resource of Object.keys(sqliteCounts))
    etcdCounts[resource] = await countInEtcd(host, resource, revision ?? CURRENT_REVISION)
  const missing = describeMissingObjects(sqliteCounts, etcdCounts)
  if (missing.length > 0)
    throw new DroverError(
      'k3s.objects',
      `etcd has fewer objects than SQLite had: ${missing.slice(0, 10).join('; ')}`,
      { evidence: missing.join('\n') },
    )
  return {
    objects: Object.values(sqliteCounts).reduce((sum, count) => sum + count, 0),
    resources: Object.keys(sqliteCounts).length,
  }
}
