import type { ClusterOverview } from '@drover/protocol'
import {
  ensureFullStop,
  groupSimilar,
  formatMessageGroup,
  isInformationalFinding,
} from '@drover/protocol/summary'
import type { Read } from '../live/page-context.ts'
import { StatusIcon } from './status-icon.tsx'
import { FormattedText } from './text.tsx'
import { Section } from './section.tsx'

type FindingList = ClusterOverview['findings']

/** Formats the findings of the given levels. Similar findings are grouped, and each text includes its remedy. */
export const findingTexts = (
  findings: FindingList,
  ...levels: readonly FindingList[number]['level'][]
): readonly string[] =>
  groupSimilar(
    findings.filter(({ level }) => levels.includes(level)),
    (one) => one,
  ).map((alike) => {
    const next = alike.said.nextStep
    return `${ensureFullStop(formatMessageGroup(alike))}${next === undefined || isInformationalFinding(alike.said) ? '' : ` Next: ${ensureFullStop(next)}`}`
  })

const LEVEL_ICONS = [
  ['fatal', 'lost'],
  ['asks', 'ask'],
  ['note', null],
] as const

export const Findings = ({ findings }: { readonly findings: FindingList }) => (
  <ul class="items">
    {LEVEL_ICONS.map(([level, mark]) =>
      findingTexts(findings, level).map((text) => (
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

/** Renders nothing if there are no findings, unless `read` has failed. */
export const FindingSection = ({
  title,
  of,
  read,
}: {
  readonly title: string
  readonly of: FindingList
  readonly read?: Read
}) =>
  (of.length > 0 || Boolean(read?.refusal)) && (
    <Section title={title} read={read}>
      <Findings findings={of} />
    </Section>
  )
