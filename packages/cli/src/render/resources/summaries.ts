import type { Summary } from '@drover/protocol/summary'

const MAX_OTHER_PROBLEMS = 5

/** The clusters' own sections show these in full. */
const SHOWN_BELOW: readonly Summary['kind'][] = ['asks', 'plan', 'run', 'finding', 'well']

/** A notice, such as that a Drover agent is too old to run the checks, has no finding to show below. */
const isShownBelow = ({ kind, mark }: Summary): boolean =>
  SHOWN_BELOW.includes(kind) && !(kind === 'finding' && mark === 'next')

const isNextStep = (line: string): boolean => line.startsWith('Next: ')

/** Returns a summary as one line that holds the cause and what to do. */
export const headlineOf = ({ sentence, lines }: Summary): string =>
  [sentence, ...lines.filter(isNextStep)].join(' ')

const linesOf = (summary: Summary): readonly string[] => [
  headlineOf(summary),
  ...(isShownBelow(summary)
    ? []
    : summary.lines.filter((line) => !isNextStep(line)).map((line) => `  ${line}`)),
]

/** Builds the top of `drover status`: the headline and its evidence, then the other problems. */
export const summaryLines = ([first, ...rest]: readonly [Summary, ...Summary[]]): readonly string[] => {
  const others = rest.filter((summary) => !isShownBelow(summary))
  const more = others.length - MAX_OTHER_PROBLEMS
  return [
    ...[first, ...others.slice(0, MAX_OTHER_PROBLEMS)].flatMap(linesOf),
    ...(more > 0 ? [`And ${String(more)} more. To see them all: drover doctor`] : []),
  ]
}
