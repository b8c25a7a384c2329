import type { CheckResponse, HostChecks } from '@drover/protocol'
import { formatDuration } from '@drover/protocol/summary'
import { sanitizeText } from '../../sanitize-text.ts'
import { alignColumns, wrapWords } from '../text/columns.ts'
import { SEVERITY_LABELS, SEVERITY_ORDER } from '../runs/findings.ts'

type FailedCheck = CheckResponse & { readonly result: keyof typeof SEVERITY_LABELS }

const isFailed = (check: CheckResponse): check is FailedCheck => Object.hasOwn(SEVERITY_LABELS, check.result)

/** Builds rows for a host's failed checks, most severe last. */
export const failedCheckRows = ({ checks }: HostChecks): readonly (readonly [string, string])[] =>
  checks
    .filter(isFailed)
    .toSorted((a, b) => SEVERITY_ORDER[a.result] - SEVERITY_ORDER[b.result])
    .flatMap(({ result, is, why, fix, step }) => [
      [SEVERITY_LABELS[result], `${is ?? ''}; ${why ?? ''}`] as const,
      ['', step === null ? `next: ${fix ?? ''}` : `Drover does it: ${fix ?? ''} (step ${step})`] as const,
    ])

const checkNamesWith = ({ checks }: HostChecks, result: CheckResponse['result']): string =>
  checks.flatMap((check) => (check.result === result ? [check.about] : [])).join(', ')

/** Returns true if a failed check prevents k3s from running on the host. */
export const hasFatalCheck = ({ checks }: HostChecks): boolean =>
  checks.some(({ result }) => result === 'fatal')

const verdict = (hostChecks: HostChecks): string => {
  if (hostChecks.started)
    return `k3s has been started on ${hostChecks.host}, so these checks don't block plans`
  return hasFatalCheck(hostChecks)
    ? `${hostChecks.host} isn't ready for k3s`
    : `${hostChecks.host} is ready for k3s`
}

/** Renders a host's check results: passed checks on one line, and each failed check with its impact and fix. */
export const renderHostChecks = (
  hostChecks: HostChecks,
  { now, columns }: { now: number; columns: number },
): string => {
  const baseline = hostChecks.cluster === null ? "k3s's defaults" : `the spec of ${hostChecks.cluster}`
  const head = `${verdict(hostChecks)}   role ${hostChecks.role}, checked against ${baseline}, measured ${formatDuration(now - (hostChecks.seenAt ?? now))} ago`
  const passed = checkNamesWith(hostChecks, 'ok')
  const unreported = checkNamesWith(hostChecks, 'unknown')
  const rows = [
    ...(passed === '' ? [] : [['ok', passed]]),
    ...(unreported === '' ? [] : [['unknown', `${unreported} (not reported by its Drover agent)`]]),
    ...failedCheckRows(hostChecks),
  ]
  return sanitizeText(
    `${[...wrapWords(head, columns || Infinity), ...alignColumns(rows, columns)].join('\n')}\n`,
  )
}
