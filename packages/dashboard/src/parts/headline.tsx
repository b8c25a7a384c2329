import type { ComponentChildren } from 'preact'
import { type Summary, buildSummaries, type StatusIconKind, formatDuration } from '@drover/protocol/summary'
import { usePage } from '../live/page-context.ts'
import { capitalize, formatDateTime, splitHeadline } from '../format.ts'
import { FixButton } from './fix-button.tsx'
import { ReadError } from './read-error.tsx'
import { StatusIcon } from './status-icon.tsx'
import { Section } from './section.tsx'
import { FormattedText, Paragraphs, BoldText } from './text.tsx'

type Props = {
  readonly mark?: StatusIconKind | null
  readonly sentence: string
  readonly lines?: readonly string[]
  readonly children?: ComponentChildren
}

/**
 * A screen's one-sentence headline, with its detail lines and actions. With `asOf`, it is an ordinary section
 * with that title. Both forms have the same structure, so that the actions keep their state.
 */
export const Headline = ({
  mark = null,
  sentence,
  lines = [],
  asOf,
  children,
}: Props & { readonly asOf?: string | undefined }) => {
  const [head, rest] = splitHeadline(sentence)
  return (
    <section class="answer">
      {asOf !== undefined && <h2>As of {asOf}</h2>}
      <div>
        {asOf === undefined ? (
          <h1 tabIndex={-1}>
            <StatusIcon is={mark} />
            <FormattedText>{head}</FormattedText>
          </h1>
        ) : (
          <p>
            <BoldText>{head}</BoldText>
          </p>
        )}
        <Paragraphs lines={[rest, ...lines].filter(Boolean)} />
        {children}
      </div>
    </section>
  )
}

/** False while the overview is stale, or one of the screen's queries fails. */
export const useIsCurrent = (): boolean => {
  const { isStale, failedReads } = usePage()
  return !isStale && failedReads.length === 0
}

/** A headline for the current status. It gives way to the notice of a stale overview or a failed query. */
export const StatusHeadline = (props: Props) => {
  const { live, now, failedReads } = usePage()
  const oldest = Math.min(live.at, ...failedReads.flatMap(({ at }) => at ?? []))
  return <Headline {...props} asOf={useIsCurrent() ? undefined : formatDateTime(oldest, now, true)} />
}

/** Returns the status summaries of one cluster, or of all clusters. */
export const useSummaries = (cluster?: string): readonly [Summary, ...Summary[]] => {
  const { live, now } = usePage()
  return buildSummaries(
    live,
    { cluster, clock: (at) => formatDateTime(at, now), remedy: ({ nextStep }) => nextStep ?? null },
    now,
  )
}

const SummaryLink = ({ to, as }: Pick<Summary, 'to'> & { readonly as?: string }) =>
  to !== null &&
  to.path !== usePage().url && (
    <a class={as} href={to.path}>
      {to.text}
    </a>
  )

/** A headline and its details as running text, for an item of a list. */
export const ListedHeadline = ({ sentence, lines = [] }: Props) => {
  const [head, rest] = splitHeadline(sentence)
  return (
    <>
      <BoldText>{head}</BoldText> <FormattedText>{[rest, ...lines].join(' ').trim()}</FormattedText>
    </>
  )
}

const MAX_VISIBLE_SUMMARIES = 8

/** Shows the first summary as the headline and lists the others below it. */
export const SummaryList = ({
  all: [first, ...rest],
  children,
}: {
  readonly all: readonly [Summary, ...Summary[]]
  readonly children?: ComponentChildren
}) => {
  const items = (some: readonly Summary[]) => (
    <ul class="items">
      {some.map((one) => (
        <li key={`${one.kind} ${String(one.cluster)} ${String(one.about[0])}`}>
          <p>
            <StatusIcon is={one.mark} />
            <ListedHeadline sentence={one.sentence} lines={one.lines} /> <SummaryLink to={one.to} />
          </p>
          <p class="does">
            <FixButton cluster={one.cluster ?? ''} condition={one} />
          </p>
        </li>
      ))}
    </ul>
  )
  return (
    <>
      <StatusHeadline {...first}>
        <p class="does">
          <FixButton cluster={first.cluster ?? ''} condition={first} first />
          <SummaryLink to={first.to} as="button" />
          {children}
        </p>
      </StatusHeadline>
      {rest.length > 0 && (
        <Section title="Other activity">
          {items(rest.slice(0, MAX_VISIBLE_SUMMARIES))}
          {rest.length > MAX_VISIBLE_SUMMARIES && (
            <details>
              <summary>{rest.length - MAX_VISIBLE_SUMMARIES} more</summary>
              {items(rest.slice(MAX_VISIBLE_SUMMARIES))}
            </details>
          )}
        </Section>
      )}
    </>
  )
}

/** A placeholder for a screen without its data. The page shows why a query has failed. */
export const Loading = () =>
  useIsCurrent() && (
    <p class="late" role="status">
      Contacting the coordinator…
    </p>
  )

/**
 * Says that a query of the screen has failed. If what it asks for doesn't exist or is forbidden, that is the
 * headline.
 */
export const FailedReadNotice = () => {
  const { failedReads: reads } = usePage()
  if (reads[0] === undefined) return null
  const { refusal, at } = reads[0]
  if (refusal?.status === 404 || refusal?.status === 403)
    return (
      <Headline
        mark="lost"
        sentence={`${capitalize(refusal.message)}.`}
        lines={[refusal.problem.remedy ?? '']}
      />
    )
  return (
    <Headline
      mark="ask"
      sentence={at === null ? 'This screen is incomplete.' : 'This screen is out of date.'}
    >
      <ReadError of={{ refusal, at, again: () => reads.forEach(({ again }) => again()) }} />
    </Headline>
  )
}

/** Shown after an internal error in the page. */
export const InternalError = ({ id }: { readonly id: string }) => (
  <Headline mark="lost" sentence="Something went wrong on this page." lines={[`For a report: \`${id}\``]}>
    <p class="does">
      <button onClick={() => location.reload()}>Reload</button>
    </p>
  </Headline>
)

/** Warns that the overview is stale and explains what to do. */
export const StaleNotice = ({
  ageMs,
  retryAt,
}: {
  readonly ageMs: number
  readonly retryAt: number | null
}) => {
  const { live, tryNow } = usePage()
  const who = navigator.onLine ? "The coordinator hasn't responded" : 'This device has been offline'
  const next =
    retryAt === null || retryAt < Date.now()
      ? 'Trying again.'
      : `Next try in ${formatDuration(retryAt - Date.now())}.`
  const lines = [
    `k3s, the Drover agents and their snapshots keep running. What you see below is ${formatDuration(ageMs)} old, and nothing can be changed from here for now.`,
    navigator.onLine
      ? `${next} If that fails, check its machine: \`systemctl status drover-coordinator\``
      : 'The page resumes when the network is back.',
  ]
  return (
    <Headline
      mark="ask"
      sentence={`${who} since ${formatDateTime(live.at, live.at + ageMs, true)}.`}
      lines={lines}
    >
      <p class="does">
        <button onClick={tryNow}>Try now</button>
      </p>
    </Headline>
  )
}
