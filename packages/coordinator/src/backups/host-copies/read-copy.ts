import { randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { PassThrough } from 'node:stream'
import { createMessage, DroverError, type HostId } from '@drover/protocol'
import { type BackupManifest, backupPathOf } from '@drover/protocol/backups'
import { checkArchiveBytes, isDamage } from '../archives/archive-files.ts'
import type { OrderDeps } from '../../fleet/context.ts'
import { makeAction } from '../../core/planner/actions/action.ts'
import { type CopyReceiver, hostCopyStateOf } from '../catalog/host-copy-state.ts'
import { hostNameOf } from '../../fleet/state/host-name.ts'
import { failureOf, recordFalseCopy } from './record-results.ts'
import { isReachable } from './update-placement.ts'
import { awaitOrder } from '../../hosts/orders/await-order.ts'
import { submitOrder } from '../../hosts/orders/submit-order.ts'

/** Feeds uploads into a stream. A step that was killed uploads again from the start, so repeats are skipped. */
const createReceiver = (stream: PassThrough, total: number, over: AbortSignal): CopyReceiver => {
  let delivered = 0
  return async (body) => {
    let position = 0
    for await (const chunk of body) {
      over.throwIfAborted()
      const fresh = chunk.subarray(delivered - position)
      position += chunk.length
      if (fresh.length === 0) continue
      delivered = position
      if (delivered >= total) stream.end(fresh)
      else if (!stream.write(fresh)) await once(stream, 'drain', { signal: over })
    }
  }
}

/** Rejects when the order ends before the complete copy has arrived. */
const watchOrder = async (
  context: OrderDeps,
  { id, host, stream }: { readonly id: string; readonly host: HostId; readonly stream: PassThrough },
  signal: AbortSignal,
): Promise<void> => {
  const outcome = await awaitOrder(context, id, signal)
  if (stream.writableEnded) return
  const isFalse = outcome.kind === 'done' || ('code' in outcome && outcome.code === 'copy.damaged')
  const cause = isReachable(context.state, host) ? 'copy.unreached' : 'host.offline'
  throw new DroverError(
    isFalse ? 'copy.damaged' : cause,
    `${hostNameOf(context.state, host)} didn't send its copy: ${failureOf(outcome)}`,
  )
}

/** Orders a host to upload a copy, and streams it. Don't call it while holding the lock. */
export async function* readCopyFromHost(
  context: OrderDeps,
  { host, backup }: { readonly host: HostId; readonly backup: BackupManifest },
  signal: AbortSignal,
): AsyncGenerator<Uint8Array> {
  const { state } = context
  if (!isReachable(state, host))
    throw new DroverError('host.offline', `${hostNameOf(state, host)} isn't connected`)
  const params = {
    path: backupPathOf(backup),
    bytes: backup.bytes,
    sha256: backup.sha256,
    reader: randomUUID(),
  }
  const action = makeAction(['archive.read', host], params, createMessage('why.copies.read'))
  const over = new AbortController()
  // The loop below sees every error, also one from before it began.
  const stream = new PassThrough({ signal }).on('error', () => undefined)
  hostCopyStateOf(state).receivers.set(params.reader, createReceiver(stream, backup.bytes, over.signal))
  try {
    const id = await context.withLock(() => submitOrder(context, action, { cluster: null, by: 'backups' }))
    watchOrder(context, { id, host, stream }, over.signal).catch((error: unknown) =>
      stream.destroy(error as Error),
    )
    yield* checkArchiveBytes(stream as AsyncIterable<Uint8Array>, backup)
  } catch (error) {
    if (isDamage(error)) recordFalseCopy(context, host, params.path)
    throw error
  } finally {
    hostCopyStateOf(state).receivers.delete(params.reader)
    over.abort()
    stream.destroy()
  }
}
