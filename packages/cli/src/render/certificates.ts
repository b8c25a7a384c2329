import type { CertificatesShown } from '@drover/protocol'
import { span } from '@drover/protocol/say'
import type { Listing, Output } from './output.ts'

/** The table label for each kind of certificate user. */
const USES: Readonly<Record<CertificatesShown['use'], string>> = {
  k3s: 'k3s',
  api: 'API, port 6443',
  ca: 'cluster CAs',
  coordinator: 'coordinator',
}

const UNKNOWN = {
  'old-agent': 'unknown: its Drover agent is too old to report it',
  'not-told': 'unknown: not reported yet',
} as const

/** Formats a time as a UTC date, e.g. `2027-03-01`. */
export const dayOf = (at: number): string => new Date(at).toISOString().slice(0, 10)

const ends = ({ endsAt, unknown }: CertificatesShown): string =>
  endsAt === null ? UNKNOWN[unknown ?? 'not-told'] : dayOf(endsAt)

const left = ({ endsAt }: CertificatesShown, now: number): string => {
  if (endsAt === null) return '-'
  return endsAt > now ? span(endsAt - now) : `ended ${span(now - endsAt)} ago`
}

/** Returns the table rows. Wide output has one row per certificate file. */
export const certificateRows = (
  all: readonly CertificatesShown[],
  output: Output,
): readonly CertificatesShown[] =>
  output === 'wide'
    ? all.flatMap((one) =>
        one.certificates.length === 0
          ? [one]
          : one.certificates.map((each) => ({ ...one, endsAt: each.endsAt, certificates: [each] })),
      )
    : all

/** Columns of `get certificates`. The remaining validity is measured from `now` (ms). */
export const certificateListing = (now: number): Listing<CertificatesShown> => ({
  name: ({ cluster, host, use }) => [cluster, host, use].filter((part) => part !== null).join('/'),
  none: 'No certificates yet.',
  columns: [
    ['CLUSTER', ({ cluster }) => cluster ?? '-'],
    ['HOST', ({ host }) => host ?? '-'],
    ['CERTIFICATES OF', ({ use }) => USES[use]],
    ['ENDS', ends],
    ['LEFT', (one) => left(one, now)],
  ],
  wide: [['FILE', ({ certificates: [first] }) => first?.file ?? '-']],
})
