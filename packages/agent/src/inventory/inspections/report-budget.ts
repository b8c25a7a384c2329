import { MAX_REPORT_BYTES } from '@drover/protocol/inspections'

/** Allows for the field names and counts around a report's lists. */
const ENVELOPE_BYTES = 200

/** Returns the first items of a list that fit into a report, of which `usedBytes` are taken. */
export const takeFitting = <T>(items: readonly T[], usedBytes = 0): T[] => {
  let bytes = ENVELOPE_BYTES + usedBytes
  return items.filter((item) => (bytes += JSON.stringify(item).length + 1) <= MAX_REPORT_BYTES)
}
