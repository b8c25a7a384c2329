import { createHash } from 'node:crypto'
import type { AddressInfo } from 'node:net'
import {
  type Action,
  ClusterNameSchema,
  type OrderId,
  RequestIdSchema,
  createMessage,
  type ResolvedConfig,
  type Snapshot,
  STEPS,
} from '@drover/protocol'
import { type BackupEncryptor, createBackupEncryptor } from '@drover/protocol/node'
import { deriveBackupKey } from '../../../packages/coordinator/src/hosts/orders/secrets/backup-keys.ts'
import { createTransferTicket } from '../../../packages/coordinator/src/hosts/orders/secrets/transfer-ticket.ts'
import { makeAction } from '../../../packages/coordinator/src/core/planner/actions/action.ts'
import type { TestCoordinator } from './coordinator.ts'
import type { ScriptedHost } from './scripted-host-types.ts'
import { submitOrder } from '../../../packages/coordinator/src/hosts/orders/submit-order.ts'

/** Builds the metadata of a snapshot with the given content. */
export const snapshotMetadataFor = (
  plain: Uint8Array,
  more: { readonly name?: string; readonly cluster?: string; readonly at?: number } = {},
): Snapshot => {
  const { name = 'manual-aaaaaaaaaaaaaaaa', cluster = 'home', at = 1_780_000_000_000 } = more
  const sha256 = createHash('sha256').update(plain).digest('hex')
  return {
    ...STEPS['snapshot.copy'].example.snapshot,
    name,
    cluster: ClusterNameSchema.parse(cluster),
    at,
    bytes: plain.length,
    sha256,
  }
}

/**
 * A backup transfer step already sent to a host, with the authorization header and URL path that the host
 * uses for it.
 */
export type BackupTransferOrder = {
  readonly id: OrderId
  readonly authorization: string
  readonly path: string
}
/** An upload step already sent to a host, with the encryptor that the host applies to the snapshot. */
export type BackupUploadOrder = BackupTransferOrder & { readonly sealer: BackupEncryptor }

const send = async (
  { context }: TestCoordinator,
  action: Action,
  snapshot: Snapshot,
): Promise<BackupTransferOrder> => {
  const cluster = { name: snapshot.cluster, resolved: { incarnation: 1 } as ResolvedConfig }
  const id = (await submitOrder(context, action, { cluster, by: 'test' })) as OrderId
  return {
    id,
    authorization: `Ticket ${createTransferTicket(context.keys.kek, id)}`,
    path: `/snapshots/copies/${snapshot.cluster}/${snapshot.name}`,
  }
}

/** Makes the coordinator order a host to upload a snapshot as a backup. */
export const orderBackupUpload = async (
  coordinator: TestCoordinator,
  host: ScriptedHost,
  snapshot: Snapshot,
): Promise<BackupUploadOrder> => {
  const order = await send(
    coordinator,
    makeAction(['snapshot.copy', host.id], { snapshot }, createMessage('why.snapshot.copy')),
    snapshot,
  )
  return {
    ...order,
    sealer: createBackupEncryptor(snapshot, deriveBackupKey(coordinator.context.keys.kek, snapshot)),
  }
}

/** Makes the coordinator order a host to download a snapshot from its backup. */
export const orderBackupDownload = (
  coordinator: TestCoordinator,
  host: ScriptedHost,
  snapshot: Snapshot,
): Promise<BackupTransferOrder> =>
  send(
    coordinator,
    makeAction(
      ['snapshot.fetch', host.id],
      { snapshot, request: RequestIdSchema.parse(`req-${'a'.repeat(16)}`) },
      createMessage('why.snapshot.fetch', { host: host.name }),
    ),
    snapshot,
  )

/** Encrypts a snapshot into a complete backup file. */
export const encryptBackupFile = ({ head, layout, seal }: BackupEncryptor, plain: Uint8Array): Buffer => {
  const size = 1_048_576
  return Buffer.concat([
    head,
    ...Array.from({ length: layout.frames }, (_, index) =>
      seal(index, plain.subarray(index * size, (index + 1) * size)),
    ),
  ])
}

/** Makes the coordinator's app listen on loopback, and returns its URL. */
export const listenOnLoopback = async ({ app }: TestCoordinator): Promise<string> => {
  await app.listen({ host: '127.0.0.1', port: 0 })
  return `https://127.0.0.1:${String((app.server.address() as AddressInfo).port)}`
}
