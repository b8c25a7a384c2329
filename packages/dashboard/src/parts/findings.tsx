import type { LiveCluster } from '@drover/protocol'
import { asSentence, groupAlike, renderAlike } from '@drover/protocol/say'
import { useRemedy } from '../live/page.ts'
import { Mark } from './mark.tsx'
import { Text } from './text.tsx'

type Found = LiveCluster['findings']

/**
 * Returns a function that formats the findings of the given levels. Similar findings are grouped, and each
 * text includes its remedy.
 */
export const useFindings = (
  findings: Found,
): ((...levels: readonly Found[number]['level'][]) => readonly string[]) => {
  const remedy = useRemedy(findings)
  return (...levels) =>
    groupAlike(
      findings.filter(({ level }) => levels.includes(level)),
      (one) => one,
    ).map((alike) => {
      const next = remedy(alike.said)
      return `${asSentence(renderAlike(alike))}${next === null || next === 'nothing to do' ? '' : ` Next: ${asSentence(next)}`}`
    })
}

const MARKS = [
  ['fatal', 'lost'],
  ['asks', 'ask'],
  ['note', null],
] as const

export const Findings = ({ findings }: { readonly findings: Found }) => {
  const textsOf = useFindings(findings)
  return (
    <ul class="items">
      {MARKS.map(([level, mark]) =>
        textsOf(level).map((text) => (
          <li>
            <p>
              <Mark is={mark} />
              <Text>{text}</Text>
            </p>
          </li>
        )),
      )}
    </ul>
  )
}
