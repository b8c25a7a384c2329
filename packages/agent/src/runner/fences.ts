import { DroverError, type Order } from '@drover/protocol'
import * as z from 'zod'
import type { HostReader, HostWriter } from '../host/host.ts'
import { absolutePath } from '../host/path.ts'

const FENCES_FILE = absolutePath('/var/lib/drover/fences.json')
const FencesSchema = z.strictObject({
  epoch: z.int().min(0),
  fences: z.record(z.string().max(128), z.int().min(1)),
})

/**
 * The counters that let this host refuse outdated step orders. The epoch is the highest coordinator start
 * counter seen. A fence is the highest order sequence number seen for one resource in that epoch.
 */
export type OrderFences = z.infer<typeof FencesSchema>

/**
 * Reads the highest order counters that this host has seen, or epoch 0 if there is no file. Throws
 * step.journal if the file is corrupt, because a guess could let outdated orders run.
 */
export const readFences = async (host: HostReader): Promise<OrderFences> => {
  const bytes = await host.files.read(FENCES_FILE)
  if (bytes === null) return { epoch: 0, fences: {} }
  try {
    return FencesSchema.parse(JSON.parse(new TextDecoder().decode(bytes)))
  } catch (cause) {
    throw new DroverError('step.journal', `${FENCES_FILE} is damaged`, { cause })
  }
}

/**
 * Returns an error code if the order is outdated, otherwise null. It is outdated if it comes from an earlier
 * coordinator start (epoch), or from the same start with a lower sequence number (fence).
 */
export const staleOrderError = (
  fences: OrderFences,
  order: Pick<Order, 'epoch' | 'fence'>,
): 'order.epoch' | 'order.fence' | null => {
  if (order.epoch !== fences.epoch) return order.epoch < fences.epoch ? 'order.epoch' : null
  return order.fence.value < (fences.fences[order.fence.resource] ?? 0) ? 'order.fence' : null
}

/**
 * Returns the highest counters seen, updated with those of this order, or the same object if they aren't
 * higher. A later coordinator start (epoch) resets all sequence numbers (fences).
 */
export const withRaisedFences = (
  seen: OrderFences,
  { epoch, fence }: Pick<Order, 'epoch' | 'fence'>,
): OrderFences => {
  const { resource, value } = fence
  const isNewEpoch = epoch > seen.epoch
  if (epoch < seen.epoch || (!isNewEpoch && value <= (seen.fences[resource] ?? 0))) return seen
  return { epoch, fences: { ...(isNewEpoch ? {} : seen.fences), [resource]: value } }
}

/** Durably writes the highest order counters that this host has seen. */
export const writeFences = (host: HostWriter, fences: OrderFences): Promise<void> =>
  host.files.write(FENCES_FILE, `${JSON.stringify(fences)}\n`, 0o600)

/**
 * Durably records the order's coordinator start counter (epoch) and sequence number (fence) if they are
 * higher than the stored ones.
 */
export const raiseFences = async (host: HostWriter, order: Pick<Order, 'epoch' | 'fence'>): Promise<void> => {
  const seen = await readFences(host)
  const next = withRaisedFences(seen, order)
  if (next !== seen) await writeFences(host, next)
}
