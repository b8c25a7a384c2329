import type { CheckShown, HostChecks } from '@drover/protocol'
import { span } from '@drover/protocol/say'
import { cleanText } from '../clean-text.ts'
import { inColumns, wrapWords } from './columns.ts'

const LEVELS = { fatal: 'ERROR', asks: 'WARNING', note: 'info' } as const
const RANK = { note: 0, asks: 1, fatal: 2 } as const

type Fault = CheckShown & { readonly result: keyof typeof LEVELS }

const isFault = (check: CheckShown): check is Fault => Object.hasOwn(LEVELS, check.result)

/** Builds rows for a host's failed checks, most severe last. */
export const faultRows = ({ checks }: HostChecks): readonly (readonly [string, string])[] =>
  checks
    .filter(isFault)
    .toSorted((a, b) => RANK[a.result] - RANK[b.result])
    .flatMap(({ result, is, why, fix, step }) => [
      [LEVELS[result], `${is ?? ''}; ${why ?? ''}`] as const,
      ['', step === null ? `next: ${fix ?? ''}` : `Drover does it: ${fix ?? ''} (step ${step})`] as const,
    ])

const aboutOf = ({ checks }: HostChecks, result: CheckShown['result']): string =>
  checks.flatMap((check) => (check.result === result ? [check.about] : [])).join(', ')

/** Returns true if a failed check prevents k3s from running on the host. */
export const isUnfit = ({ checks }: HostChecks): boolean => checks.some(({ result }) => result === 'fatal')

const verdict = (of: HostChecks): string => {
  if (of.started) return `k3s has been started on ${of.host}, so these checks hold no plan up`
  return isUnfit(of) ? `${of.host} isn't ready for k3s` : `${of.host} is ready for k3s`
}

/**
 * Renders a host's check results: passed checks on one line, and each failed check with its impact and fix.
 */
export const checksText = (of: HostChecks, { now, columns }: { now: number; columns: number }): string => {
  const against = of.cluster === null ? "k3s's defaults" : `the spec of ${of.cluster}`
  const head = `${verdict(of)}   role ${of.role}, by ${against}, measured ${span(now - (of.seenAt ?? now))} ago`
  const fine = aboutOf(of, 'ok')
  const untold = aboutOf(of, 'unknown')
  const rows = [
    ...(fine === '' ? [] : [['ok', fine]]),
    ...(untold === '' ? [] : [['unknown', `${untold} (not reported by its Drover agent)`]]),
    ...faultRows(of),
  ]
  return cleanText(`${[...wrapWords(head, columns || Infinity), ...inColumns(rows, columns)].join('\n')}\n`)
}
