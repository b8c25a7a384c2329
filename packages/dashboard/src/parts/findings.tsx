import type { ClusterOverview } from '@drover/protocol'
import {
  ensureFullStop,
  groupSimilar,
  formatMessageGroup,
  isInformationalFinding,
} from '@drover/protocol/summary'
import { useRemedyLookup } from '../live/page-context.ts'
import { StatusIcon } from './status-icon.tsx'
import { FormattedText } from './text.tsx'

type FindingList = ClusterOverview['findings']

/**
 * Returns a function that formats the findings of the given levels. Similar findings are grouped, and each
 * text includes its remedy.
 */
export const useFindingTexts = (
  findings: FindingList,
): ((...levels: readonly FindingList[number]['level'][]) => readonly string[]) => {
  const remedy = useRemedyLookup(findings)
  return (...levels) =>
    groupSimilar(
      findings.filter(({ level }) => levels.includes(level)),
      (one) => one,
    ).map((alike) => {
      const next = remedy(alike.said)
      return `${ensureFullStop(formatMessageGroup(alike))}${next === null || isInformationalFinding(alike.said) ? '' : ` Next: ${ensureFullStop(next)}`}`
    })
}

const LEVEL_ICONS = [
  ['fatal', 'lost'],
  ['asks', 'ask'],
  ['note', null],
] as const

export const Findings = ({ findings }: { readonly findings: FindingList }) => {
  const textsOf = useFindingTexts(findings)
  return (
    <ul class="items">
      {LEVEL_ICONS.map(([level, mark]) =>
        textsOf(level).map((text) => (
          <li>
            <p>
              <StatusIcon is={mark} />
              <FormattedText>{text}</FormattedText>
            </p>
          </li>
        )),
      )}
    </ul>
  )
}
