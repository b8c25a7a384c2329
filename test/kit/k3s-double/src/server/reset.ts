import { existsSync, mkdirSync, readFileSync, renameSync, rmSync, statSync } from 'node:fs'
import {
  failedToBootstrap,
  failedToReset,
  K3S_SAYS,
  noSnapshot,
  noToken,
} from '../../../etcd-model/k3s-says.ts'
import { peerUrl } from '../../../etcd-model/member.ts'
import type { Options } from '../config/options.ts'
import { reconcile } from '../datastore/bootstrap.ts'
import { etcdStore } from '../datastore/etcd.ts'
import { etcdFolder, keptName, type MemberSelf, resetFlag } from '../etcd/config.ts'
import { etcdServer } from '../etcd/server.ts'
import { storedBootstrap } from '../etcd/stored-bootstrap.ts'
import { checkedSnapshot, type StoredEntry, storedEntries } from '../etcd/stored-entries.ts'
import { writeWhole } from '../files.ts'
import { Ended, Fatal } from '../log.ts'
import { ensurePki } from '../pki/cluster-pki.ts'
import { longVersion } from '../world.ts'
import type { Starting } from './begin.ts'

const AGAIN =
  'Managed etcd cluster membership was previously reset, please remove the cluster-reset flag and start k3s normally. If you need to perform another cluster reset, you must first manually delete the file at '
const DONE =
  'Managed etcd cluster membership has been reset, restart without --cluster-reset flag now. Backup and delete ${datadir}/server/db on each peer etcd server and rejoin the nodes'

const unix = (): number => Math.floor(Date.now() / 1000)

/** Rejects invalid combinations of cluster reset flags before anything is opened. */
export function refuseReset(options: Options): void {
  const isReset = options.on('cluster-reset')
  if (!isReset && (options.one('cluster-reset-restore-path') ?? '') !== '')
    throw new Fatal('Error: invalid flag use; --cluster-reset required with --cluster-reset-restore-path')
  if (isReset && (options.one('server') ?? '') !== '')
    throw new Fatal(
      'Error: cannot perform cluster-reset while server URL is set - remove server from configuration before resetting',
    )
}

/**
 * Moves the existing etcd data away and returns the snapshot's entries.
 * @throws FatalError with the k3s message
 */
function openSnapshot({ world, options }: Starting, path: string): StoredEntry[] {
  const hasToken = (options.one('token') ?? '') !== '' || existsSync(world.paths.token)
  if (!hasToken) throw new Fatal(noToken(world.paths.token))
  if (!existsSync(path)) throw new Fatal(noSnapshot(path))
  if (statSync(path).isDirectory())
    throw new Fatal(failedToReset(`etcd: snapshot path must be a file, not a directory: ${path}`))
  const old = `${etcdFolder(world)}-old-${unix()}`
  mkdirSync(etcdFolder(world), { recursive: true, mode: 0o700 })
  renameSync(etcdFolder(world), old)
  world.log('info', `Pre-restore etcd database moved to ${old}`)
  try {
    return storedEntries(checkedSnapshot(readFileSync(path)))
  } catch (error) {
    throw new Fatal(failedToReset(error instanceof Error ? error.message : String(error)))
  }
}

/** Restores the CAs from the datastore, after moving those on disk to a backup directory. */
function takeAuthorities({ world, secrets }: Starting, entries: readonly StoredEntry[] | undefined): void {
  const backup = `${world.paths.tls}-${unix()}`
  world.log('info', `Cluster reset: backing up certificates directory to ${backup}`)
  if (existsSync(world.paths.tls)) renameSync(world.paths.tls, backup)
  reconcile(
    world,
    entries?.filter(({ key }) => key.startsWith('/bootstrap/')) ?? storedBootstrap(world),
    secrets.server,
  )
}

/**
 * Resets etcd to a single-member cluster, from its own data or a snapshot, and exits with code 0. A
 * snapshot's latest values are written to a new etcd, so revisions restart, unlike in real k3s.
 */
export async function resetCluster(from: Starting): Promise<never> {
  const { world, options, nodeIp } = from
  const path = options.one('cluster-reset-restore-path') ?? ''
  world.log('info', `Starting k3s ${longVersion(world.version)}`)
  if (path === '' && existsSync(resetFlag(world)))
    throw new Fatal(failedToReset(`${AGAIN}${resetFlag(world)}`))
  if (path === '' && !existsSync(`${etcdFolder(world)}/member`))
    throw new Fatal(failedToBootstrap('etcd: no data to reset'))
  const entries = path === '' ? undefined : openSnapshot(from, path)
  takeAuthorities(from, entries)
  await ensurePki(world, nodeIp)
  rmSync(`${etcdFolder(world)}/name`, { force: true })
  const self: MemberSelf = { world, options, name: keptName(world), ip: nodeIp }
  writeWhole(resetFlag(world), '')
  world.log('info', K3S_SAYS.resets)
  const etcd = etcdServer(self, async () => ({
    cluster: [`${self.name}=${peerUrl(nodeIp)}`],
    state: 'new',
    alone: true,
    forced: entries === undefined,
  }))
  await Promise.race([etcd.up(), etcd.broken])
  const store = etcdStore(etcd.api)
  for (const { key, value } of entries ?? []) await store.put(key, value)
  world.note({ event: 'reset', name: self.name })
  world.log('error', `Shutdown request received: "${DONE}"`)
  throw new Ended(0)
}
