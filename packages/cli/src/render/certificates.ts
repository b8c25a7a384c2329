import type { CertificatesShown } from '@drover/protocol'
import { span } from '@drover/protocol/say'
import type { Listing, Output } from './output.ts'

/** What uses a certificate, in the words of the list. */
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

/** A day as `2027-03-01`, in UTC. */
export const dayOf = (at: number): string => new Date(at).toISOString().slice(0, 10)

const ends = ({ endsAt, unknown }: CertificatesShown): string =>
  endsAt === null ? UNKNOWN[unknown ?? 'not-told'] : dayOf(endsAt)

const left = ({ endsAt }: CertificatesShown, now: number): string => {
  if (endsAt === null) return '-'
  return endsAt > now ? span(endsAt - now) : `ended ${span(now - endsAt)} ago`
}

/** For `wide`, each certificate by itself. */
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

/** Columns of `get certificates`; what is left counts from `now` (ms). */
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
