import { DroverError } from '@drover/protocol'
import {
  withoutTransientResources,
  countObjects,
  describeMissingObjects,
  type KubernetesObjectCounts,
  KUBERNETES_KEY_PREFIX,
  isPersistentKey,
} from '../../core/k3s/etcd/object-counts.ts'
import type { HostReader } from '../../host/host.ts'
import { poll } from '../../host/poll.ts'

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

const MAX_ATTEMPTS = 20

const countInEtcd = async (host: HostReader, resource: string, revision: number): Promise<number> => {
  const count = await poll(
    host,
    { intervalMs: 500, retries: MAX_ATTEMPTS - 1, until: (last) => last !== null },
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
