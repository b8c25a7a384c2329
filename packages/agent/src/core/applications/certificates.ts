import { DAY_MS } from '@drover/protocol'

export type Validity = { readonly from: number; readonly to: number }

const MAX_MARGIN_MS = 21 * DAY_MS

/**
 * ACME clients renew with a third of the lifetime left, and a person with a few weeks. If cert-manager names
 * its own time, it gets a quarter of what is left then.
 */
export const isRenewalOverdue = (
  { from, to }: Validity,
  { now, renewsAt }: { readonly now: number; readonly renewsAt?: number | undefined },
): boolean => {
  const margin = Math.min(MAX_MARGIN_MS, (to - from) / 4, ((to - (renewsAt ?? -Infinity)) * 3) / 4)
  return now >= to - Math.max(0, margin)
}

export const describeExpiry = (names: readonly string[], { to }: Validity, now: number): string => {
  const time = `${new Date(to).toISOString().slice(0, 16).replace('T', ' ')} UTC`
  const subject = names.length === 0 ? 'it' : `the one for ${names.slice(0, 3).join(', ')}`
  return `${subject} ${now < to ? 'expires' : 'expired'} on ${time}`
}
