import { randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { PassThrough } from 'node:stream'
import { setTimeout as wait } from 'node:timers/promises'
import { createMessage, DroverError, type HostId } from '@drover/protocol'
import { type BackupManifest, backupPathOf } from '@drover/protocol/backups'
import { checkArchiveBytes, isDamage } from '../archives/archive-files.ts'
import type { ChangeDeps, Context, PlanningDeps } from '../../fleet/context.ts'
import { makeAction } from '../../core/planner/actions/action.ts'
import type { CopyReceiver } from '../../fleet/state/host-copies.ts'
import { hostNameOf } from '../../fleet/state/host-name.ts'
import { failureOf, readEndedOrder, recordFalseCopy } from './record-results.ts'
import { isReachable } from './update-placement.ts'
import { submitOrders } from '../../hosts/orders/submit-order.ts'

export type CopyOrderDeps = ChangeDeps & PlanningDeps & Pick<Context, 'epoch' | 'log' | 'hub'>

const POLL_INTERVAL_MS = 200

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
  context: CopyOrderDeps,
  { id, stream }: { readonly id: string; readonly stream: PassThrough },
  signal: AbortSignal,
): Promise<void> => {
  for (;;) {
    await wait(POLL_INTERVAL_MS, undefined, { signal })
    const order = await readEndedOrder(context, id)
    if (stream.writableEnded) return
    if (order === null) continue
    const isFalse =
      order.state.kind === 'done' || ('code' in order.state && order.state.code === 'copy.damaged')
    throw new DroverError(
      isFalse ? 'copy.damaged' : 'copy.unreached',
      `${hostNameOf(context.state, order.host)} didn't send its copy: ${failureOf(order)}`,
    )
  }
}

/** Orders a host to upload a copy, and streams it. Don't call it while holding the lock. */
export async function* readCopyFromHost(
  context: CopyOrderDeps,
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
  const actions = [makeAction(['archive.read', host], params, createMessage('why.copies.read'))]
  const over = new AbortController()
  // The loop below sees every error, also one from before it began.
  const stream = new PassThrough({ signal }).on('error', () => undefined)
  state.hostCopies.receivers.set(params.reader, createReceiver(stream, backup.bytes, over.signal))
  try {
    const orders = await context.withLock(() =>
      submitOrders(context, actions, { cluster: null, by: 'backups' }),
    )
    for (const { id } of orders)
      watchOrder(context, { id, stream }, over.signal).catch((error: unknown) =>
        stream.destroy(error as Error),
      )
    yield* checkArchiveBytes(stream as AsyncIterable<Uint8Array>, backup)
  } catch (error) {
    if (isDamage(error)) recordFalseCopy(context, host, params.path)
    throw error
  } finally {
    state.hostCopies.receivers.delete(params.reader)
    over.abort()
    stream.destroy()
  }
}
