import { existsSync, mkdirSync, readFileSync, renameSync, rmSync, statSync } from 'node:fs'
import {
  bootstrapFailedMessage,
  resetFailedMessage,
  K3S_ETCD_LOG,
  missingSnapshotMessage,
  missingTokenMessage,
} from '../../../etcd-model/k3s-log-messages.ts'
import { peerUrl } from '../../../etcd-model/member.ts'
import type { K3sOptions } from '../config/options.ts'
import { reconcileBootstrap } from '../datastore/bootstrap.ts'
import { etcdStore } from '../datastore/etcd.ts'
import { etcdFolder, ensureMemberName, type LocalMember, clusterResetFlagPath } from '../etcd/config.ts'
import { etcdServer } from '../etcd/server.ts'
import { readStoredBootstrap } from '../etcd/stored-bootstrap.ts'
import { verifySnapshot, type StoredEntry, readStoredEntries } from '../etcd/stored-entries.ts'
import { writeAtomically } from '../files.ts'
import { ExitError, FatalError } from '../log.ts'
import { ensurePki } from '../pki/cluster-pki.ts'
import { longVersion } from '../context.ts'
import type { BootstrapInput } from './bootstrap-server.ts'

const ALREADY_RESET_MESSAGE =
  'Managed etcd cluster membership was previously reset, please remove the cluster-reset flag and start k3s normally. If you need to perform another cluster reset, you must first manually delete the file at '
const RESET_DONE_MESSAGE =
  'Managed etcd cluster membership has been reset, restart without --cluster-reset flag now. Backup and delete ${datadir}/server/db on each peer etcd server and rejoin the nodes'

const unix = (): number => Math.floor(Date.now() / 1000)

/** Rejects invalid combinations of cluster reset flags before anything is opened. */
export function validateResetFlags(options: K3sOptions): void {
  const isReset = options.on('cluster-reset')
  if (!isReset && (options.one('cluster-reset-restore-path') ?? '') !== '')
    throw new FatalError(
      'Error: invalid flag use; --cluster-reset required with --cluster-reset-restore-path',
    )
  if (isReset && (options.one('server') ?? '') !== '')
    throw new FatalError(
      'Error: cannot perform cluster-reset while server URL is set - remove server from configuration before resetting',
    )
}

/**
 * Moves the existing etcd data away and returns the snapshot's entries.
 *
 * @throws FatalError with the k3s message
 */
function openSnapshot({ context, options }: BootstrapInput, path: string): StoredEntry[] {
  const hasToken = (options.one('token') ?? '') !== '' || existsSync(context.paths.token)
  if (!hasToken) throw new FatalError(missingTokenMessage(context.paths.token))
  if (!existsSync(path)) throw new FatalError(missingSnapshotMessage(path))
  if (statSync(path).isDirectory())
    throw new FatalError(resetFailedMessage(`etcd: snapshot path must be a file, not a directory: ${path}`))
  const old = `${etcdFolder(context)}-old-${unix()}`
  mkdirSync(etcdFolder(context), { recursive: true, mode: 0o700 })
  renameSync(etcdFolder(context), old)
  context.log('info', `Pre-restore etcd database moved to ${old}`)
  try {
    return readStoredEntries(verifySnapshot(readFileSync(path)))
  } catch (error) {
    throw new FatalError(resetFailedMessage(error instanceof Error ? error.message : String(error)))
  }
}

/** Restores the CAs from the datastore, after moving those on disk to a backup directory. */
function restoreCas({ context, secrets }: BootstrapInput, entries: readonly StoredEntry[] | undefined): void {
  const backup = `${context.paths.tls}-${unix()}`
  context.log('info', `Cluster reset: backing up certificates directory to ${backup}`)
  if (existsSync(context.paths.tls)) renameSync(context.paths.tls, backup)
  reconcileBootstrap(
    context,
    entries?.filter(({ key }) => key.startsWith('/bootstrap/')) ?? readStoredBootstrap(context),
    secrets.server,
  )
}

/**
 * Resets etcd to a single-member cluster, from its own data or a snapshot, and exits with code 0. A
 * snapshot's latest values are written to a new etcd, so revisions restart, unlike in real k3s.
 */
export async function resetCluster(from: BootstrapInput): Promise<never> {
  const { context, options, nodeIp } = from
  const path = options.one('cluster-reset-restore-path') ?? ''
  context.log('info', `Starting k3s ${longVersion(context.version)}`)
  if (path === '' && existsSync(clusterResetFlagPath(context)))
    throw new FatalError(resetFailedMessage(`${ALREADY_RESET_MESSAGE}${clusterResetFlagPath(context)}`))
  if (path === '' && !existsSync(`${etcdFolder(context)}/member`))
    throw new FatalError(bootstrapFailedMessage('etcd: no data to reset'))
  const entries = path === '' ? undefined : openSnapshot(from, path)
  restoreCas(from, entries)
  await ensurePki(context, nodeIp)
  rmSync(`${etcdFolder(context)}/name`, { force: true })
  const self: LocalMember = { context, options, name: ensureMemberName(context), ip: nodeIp }
  writeAtomically(clusterResetFlagPath(context), '')
  context.log('info', K3S_ETCD_LOG.resets)
  const etcd = etcdServer(self, async () => ({
    cluster: [`${self.name}=${peerUrl(nodeIp)}`],
    state: 'new',
    alone: true,
    forced: entries === undefined,
  }))
  await Promise.race([etcd.up(), etcd.broken])
  const store = etcdStore(etcd.api)
  for (const { key, value } of entries ?? []) await store.put(key, value)
  context.note({ event: 'reset', name: self.name })
  context.log('error', `Shutdown request received: "${RESET_DONE_MESSAGE}"`)
  throw new ExitError(0)
}
