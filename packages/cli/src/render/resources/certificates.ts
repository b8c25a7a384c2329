import type { CertificatesResponse } from '@drover/protocol'
import { formatDuration, formatUtcDate } from '@drover/protocol/summary'
import type { OutputFormat, ResourceListing } from '../text/list-output.ts'

/** The table label for each component that uses certificates. */
const USE_LABELS: Readonly<Record<CertificatesResponse['use'], string>> = {
  k3s: 'k3s',
  api: 'API, port 6443',
  ca: 'cluster CAs',
  coordinator: 'coordinator',
}

const UNKNOWN_LABELS = {
  'old-agent': 'unknown: its Drover agent is too old to report it',
  'not-told': 'unknown: not reported yet',
} as const

const expiryText = ({ endsAt, unknown }: CertificatesResponse): string =>
  endsAt === null ? UNKNOWN_LABELS[unknown ?? 'not-told'] : formatUtcDate(endsAt)

const remainingText = ({ endsAt }: CertificatesResponse, now: number): string => {
  if (endsAt === null) return '-'
  return endsAt > now ? formatDuration(endsAt - now) : `expired ${formatDuration(now - endsAt)} ago`
}

/** Returns the table rows. Wide output has one row per certificate file. */
export const certificateRows = (
  all: readonly CertificatesResponse[],
  output: OutputFormat,
): readonly CertificatesResponse[] =>
  output === 'wide'
    ? all.flatMap((one) =>
        one.certificates.length === 0
          ? [one]
          : one.certificates.map((each) => ({ ...one, endsAt: each.endsAt, certificates: [each] })),
      )
    : all

/** Columns of `get certificates`. The remaining validity is measured from `now` (ms). */
export const certificateListing = (now: number): ResourceListing<CertificatesResponse> => ({
  name: ({ cluster, host, use }) => [cluster, host, use].filter((part) => part !== null).join('/'),
  none: 'No certificates yet.',
  columns: [
    ['CLUSTER', ({ cluster }) => cluster ?? '-'],
    ['HOST', ({ host }) => host ?? '-'],
    ['CERTIFICATES OF', ({ use }) => USE_LABELS[use]],
    ['EXPIRES', expiryText],
    ['LEFT', (one) => remainingText(one, now)],
  ],
  wide: [['FILE', ({ certificates: [first] }) => first?.file ?? '-']],
})
