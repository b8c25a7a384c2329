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
 * The highest epoch that this host has seen in a valid order, and the highest fence of each resource within
 * that epoch.
 */
export type Fences = z.infer<typeof FencesSchema>

/**
 * Reads the fences, defaulting to epoch 0. Throws step.journal if the file is corrupt, because guessing would
 * let old orders in.
 */
export const readFences = async (host: HostReader): Promise<Fences> => {
  const bytes = await host.files.read(FENCES_FILE)
  if (bytes === null) return { epoch: 0, fences: {} }
  try {
    return FencesSchema.parse(JSON.parse(new TextDecoder().decode(bytes)))
  } catch (cause) {
    throw new DroverError('step.journal', `${FENCES_FILE} is damaged`, { cause })
  }
}

/**
 * Returns the error code if the order's epoch or fence is lower than one seen before, otherwise null. Fences
 * from an earlier epoch are ignored.
 */
export const fenceFault = (
  fences: Fences,
  order: Pick<Order, 'epoch' | 'fence'>,
): 'order.epoch' | 'order.fence' | null => {
  if (order.epoch !== fences.epoch) return order.epoch < fences.epoch ? 'order.epoch' : null
  return order.fence.value < (fences.fences[order.fence.resource] ?? 0) ? 'order.fence' : null
}

/**
 * Returns the fences raised to the order's epoch and fence, or the same object if those aren't higher. A
 * higher epoch resets the fences.
 */
export const withRaisedFences = (seen: Fences, { epoch, fence }: Pick<Order, 'epoch' | 'fence'>): Fences => {
  const { resource, value } = fence
  const isNewEpoch = epoch > seen.epoch
  if (epoch < seen.epoch || (!isNewEpoch && value <= (seen.fences[resource] ?? 0))) return seen
  return { epoch, fences: { ...(isNewEpoch ? {} : seen.fences), [resource]: value } }
}

/** Writes the fences durably. */
export const writeFences = (host: HostWriter, fences: Fences): Promise<void> =>
  host.files.write(FENCES_FILE, `${JSON.stringify(fences)}\n`, 0o600)

/** Durably records the order's epoch and fence if they are higher than the stored ones. */
export const raiseFences = async (host: HostWriter, order: Pick<Order, 'epoch' | 'fence'>): Promise<void> => {
  const seen = await readFences(host)
  const next = withRaisedFences(seen, order)
  if (next !== seen) await writeFences(host, next)
}
