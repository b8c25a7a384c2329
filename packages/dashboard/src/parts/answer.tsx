import type { ComponentChildren } from 'preact'
import { type Answer as Told, answers, type Mark as Shape, span } from '@drover/protocol/say'
import type { Refusal } from '../live/api.ts'
import { usePage, useRemedy } from '../live/page.ts'
import { capital, moment } from '../words.ts'
import { Mark } from './mark.tsx'
import { Part } from './part.tsx'
import { Text } from './text.tsx'

type Props = {
  readonly mark?: Shape | null
  readonly sentence: string
  readonly lines?: readonly string[]
  readonly children?: ComponentChildren
}

/** A screen's one-sentence headline, with its detail lines and actions. */
export const Sentence = ({ mark = null, sentence, lines = [], children }: Props) => (
  <section class="answer">
    <div>
      <h1 tabIndex={-1}>
        <Mark is={mark} />
        <Text>{sentence}</Text>
      </h1>
      {lines.map((line) => (
        <p>
          <Text>{line}</Text>
        </p>
      ))}
      {children}
    </div>
  </section>
)

/** A headline that is shown as a timestamped past state while the overview is stale. */
export const Answer = (props: Props) => {
  const { isStale, live } = usePage()
  return isStale ? (
    <Part title={`At ${moment(live.at, live.at, true)}`}>
      <p>
        <b>
          <Text>{props.sentence.replace('All is well', 'All was well')}</Text>
        </b>
      </p>
      {props.children}
    </Part>
  ) : (
    <Sentence {...props} />
  )
}

/** Returns the status summaries of one cluster, or of all clusters. */
export const useGoingOn = (cluster?: string): readonly [Told, ...Told[]] => {
  const { live, now } = usePage()
  const remedy = useRemedy(
    live.clusters.flatMap(({ findings, run }) => [...findings, ...(run === null ? [] : [run])]),
  )
  return answers(live, { cluster, clock: (at) => moment(at, now), remedy }, now)
}

const LinkOn = ({ to, as }: Pick<Told, 'to'> & { readonly as?: string }) =>
  to !== null &&
  to.path !== usePage().url && (
    <a class={as} href={to.path}>
      {to.text}
    </a>
  )

const MOST = 8

/** Shows the first summary as the headline and lists the others below it. */
export const GoingOn = ({
  all: [first, ...rest],
  children,
}: {
  readonly all: readonly [Told, ...Told[]]
  readonly children?: ComponentChildren
}) => {
  const items = (some: readonly Told[]) => (
    <ul class="items">
      {some.map(({ mark, sentence, lines, to, kind, cluster, about }) => (
        <li key={`${kind} ${String(cluster)} ${String(about[0])}`}>
          <p>
            <Mark is={mark} />
            <b>
              <Text>{sentence}</Text>
            </b>{' '}
            <Text>{lines.join(' ')}</Text> <LinkOn to={to} />
          </p>
        </li>
      ))}
    </ul>
  )
  return (
    <>
      <Answer {...first}>
        <p class="does">
          <LinkOn to={first.to} as="button" />
          {children}
        </p>
      </Answer>
      {rest.length > 0 && (
        <Part title="Also going on">
          {items(rest.slice(0, MOST))}
          {rest.length > MOST && (
            <details>
              <summary>{rest.length - MOST} more</summary>
              {items(rest.slice(MOST))}
            </details>
          )}
        </Part>
      )}
    </>
  )
}

/** A placeholder for a screen whose data is still loading or failed to load. */
export const Missing = ({ refusal }: { readonly refusal: Refusal | null }) => {
  if (refusal === null || refusal.status === 0)
    return (
      <p class="late" role="status">
        Contacting the coordinator…
      </p>
    )
  const { remedy = '', requestId = '' } = refusal.problem
  return refusal.status >= 500 ? (
    <Broken id={requestId} />
  ) : (
    <Sentence mark="lost" sentence={`${capital(refusal.message)}.`} lines={[remedy]} />
  )
}

/** Shown after an internal error in the coordinator or the page. */
export const Broken = ({ id }: { readonly id: string }) => (
  <Sentence mark="lost" sentence="Something went wrong on this page." lines={[`For a report: \`${id}\``]}>
    <p class="does">
      <button onClick={() => location.reload()}>Reload</button>
    </p>
  </Sentence>
)

/** Warns that the overview is stale and explains what to do. */
export const Stale = ({ ageMs, retryAt }: { readonly ageMs: number; readonly retryAt: number | null }) => {
  const { live, tryNow } = usePage()
  const who = navigator.onLine ? "The coordinator hasn't responded" : 'This device has been offline'
  const next =
    retryAt === null || retryAt < Date.now() ? 'Trying again.' : `Next try in ${span(retryAt - Date.now())}.`
  const lines = [
    `k3s, the Drover agents and their snapshots keep running. What you see below is ${span(ageMs)} old, and nothing can be changed from here for now.`,
    navigator.onLine
      ? `${next} If that fails, check its machine: \`systemctl status drover-coordinator\``
      : 'The page goes on when the network is back.',
  ]
  return (
    <Sentence mark="ask" sentence={`${who} since ${moment(live.at, live.at + ageMs, true)}.`} lines={lines}>
      <p class="does">
        <button onClick={tryNow}>Try now</button>
      </p>
    </Sentence>
  )
}
