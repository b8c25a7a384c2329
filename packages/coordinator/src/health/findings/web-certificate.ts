import { createMessage, type Finding, type Time } from '@drover/protocol'
import type { ServedWebTls, WebTlsState } from '../../fleet/state/web-tls.ts'
import { formatUtcDate } from '../../system/format-date.ts'

const MAX_WARNING_MS = 30 * 86_400_000

/** ACME clients renew with a third of the lifetime left, so a sixth means that renewal has failed. */
const isExpiring = ({ validFrom, expiresAt }: ServedWebTls, now: Time): boolean =>
  now < expiresAt && expiresAt - now < Math.min(MAX_WARNING_MS, (expiresAt - validFrom) / 6)

/** Reports the operator's certificate for browsers if it can't be loaded or will soon expire. */
export const findWebCertificateProblems = ({ served, problem }: WebTlsState, now: Time): Finding[] =>
  [
    ...(problem === null ? [] : [createMessage('finding.web-certificate-unusable', { ...problem })]),
    ...(served !== null && isExpiring(served, now)
      ? [
          createMessage('finding.web-certificate-ends', {
            url: served.url,
            date: formatUtcDate(served.expiresAt),
          }),
        ]
      : []),
  ].map((said) => ({ level: 'asks', said, on: [] }))
