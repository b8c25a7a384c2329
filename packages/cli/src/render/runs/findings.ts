import { type PlanResponse, groupRemedy, groupSimilar, remedyFor, formatMessageGroup } from '@drover/protocol'
import { isInformationalFinding } from '@drover/protocol/summary'

type Finding = PlanResponse['findings'][number]

/** The label printed for each severity of a finding. */
export const SEVERITY_LABELS = { fatal: 'ERROR', asks: 'WARNING', note: 'info' } as const
export const SEVERITY_ORDER = { note: 0, asks: 1, fatal: 2 } as const

/**
 * Raises the SQLite-to-etcd migration to a warning even though the spec requests it, because it interrupts
 * the API and can't be undone.
 */
const levelOf = ({ level, said: message }: Finding): Finding['level'] =>
  message.code === 'finding.to-etcd' ? 'asks' : level

/**
 * Renders findings as rows of severity and text, each followed by its next step. Similar findings are
 * grouped, and the most severe come last, nearest the prompt. `isBrief` omits the next step of informational
 * findings.
 */
export const findingRows = (
  findings: readonly Finding[],
  isBrief = false,
): readonly (readonly [string, string])[] =>
  groupSimilar(findings, (finding) => ({ ...finding, apart: finding.level }))
    .toSorted((a, b) => SEVERITY_ORDER[levelOf(a.all[0])] - SEVERITY_ORDER[levelOf(b.all[0])])
    .flatMap((group) => {
      const level = levelOf(group.all[0])
      const { said } = group.all[0]
      const next =
        (isBrief && level === 'note') || isInformationalFinding(said) ? null : groupRemedy(group, remedyFor)
      return [
        [SEVERITY_LABELS[level], formatMessageGroup(group)] as const,
        ...(next === null ? [] : [['', `next: ${next}`] as const]),
      ]
    })

/** Renders findings as standalone lines instead of table rows. */
export const findingLines = (findings: readonly Finding[]): readonly string[] =>
  findingRows(findings).map(([level, text]) => `${level.padEnd(7)}  ${text}`)
