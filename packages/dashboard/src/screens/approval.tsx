import { useState } from 'preact/hooks'
import type { ForecastShown, Outline } from '@drover/protocol'
import { asSentence, canLose, count, render, type StepLine, stepRisks } from '@drover/protocol/say'
import type { Refusal } from '../live/api.ts'
import { useAnswer, usePage } from '../live/page.ts'
import { Act, useRight } from '../parts/act.tsx'
import { Answer } from '../parts/answer.tsx'
import { doesOf } from '../parts/changes.tsx'
import { Tick, useField } from '../parts/field.tsx'
import { Findings, useFindings } from '../parts/findings.tsx'
import { capital, moment } from '../words.ts'

/** A plan that is not approved yet. `again` refetches its state. */
export type Planned = {
  readonly plan: ForecastShown
  readonly outline: Outline
  readonly lines: readonly StepLine[]
  readonly again: () => void
}

const sentenceOf = (outline: Outline): string => {
  const { before, after, cluster } = outline
  const so =
    after && after.tolerates !== (before?.tolerates ?? 0) ? `, so ${cluster} ${canLose(after.tolerates)}` : ''
  return `This plan ${doesOf(outline)}${so}.`
}

/** Lists the plan's service interruptions and irreversible steps. */
const risksOf = ({ plan, lines }: Planned) => [
  ...plan.findings.flatMap(({ said }) => (said.code === 'finding.to-etcd' ? [said] : [])),
  ...stepRisks(lines),
]

const PlanAgain = ({ outline: { id, cluster, hasSpec } }: Pick<Planned, 'outline'>) => {
  const spec = useAnswer('forecast.spec', hasSpec ? { params: { id } } : null).value
  return (
    <p class="does">
      {spec && (
        <Act
          first
          route="cluster.forecast"
          ask={{ params: { name: cluster }, query: {}, body: { spec: spec.text, files: spec.files } }}
        >
          Plan again
        </Act>
      )}
      <a href={hasSpec ? `/new?plan=${id}` : `/c/${cluster}`}>
        {hasSpec ? 'Edit its spec' : `Back to ${cluster}`}
      </a>
    </p>
  )
}

const Approve = ({
  plan,
  outline,
  lines,
  again,
  onStale,
}: Planned & { readonly onStale: (why: string) => void }) => {
  const { id, hash, cluster, createdBy, createdAt } = plan
  const [{ now }, typed, [ticked, setTicked], mayApprove] = [
    usePage(),
    useField(),
    useState<readonly number[]>([]),
    useRight(outline.right),
  ]
  const asks = useFindings(plan.findings)('asks')
  const planned = `Planned by ${createdBy} at ${moment(createdAt, now)}.`
  if (!mayApprove)
    return (
      <>
        <Findings findings={plan.findings.filter(({ level }) => level === 'asks')} />
        <p class="soft">
          {planned} {outline.right === 'admin' ? 'An admin' : 'An operator or an admin'} can approve this.
        </p>
      </>
    )
  const isNamed = !outline.isFinal || typed.value.trim() === cluster
  const whyNot = asks.every((_, at) => ticked.includes(at))
    ? !isNamed && `Type ${cluster} first.`
    : 'Tick every box first.'
  const onRefused = ({ problem, message }: Refusal): boolean => {
    if (problem.code === 'forecast.stale') onStale(message)
    again()
    return false
  }
  return (
    <>
      {asks.map((text, at) => (
        <Tick
          is={ticked.includes(at)}
          set={(is) => setTicked(is ? [...ticked, at] : ticked.filter((one) => one !== at))}
        >
          {text}
        </Tick>
      ))}
      {outline.isFinal && (
        <label>
          Type <b>{cluster}</b> to confirm <input autocomplete="off" {...typed} />
        </label>
      )}
      <p class="does">
        <Act
          first
          route="forecast.approve"
          ask={{ params: { id }, body: { hash } }}
          whyNot={whyNot}
          onDone={again}
          onRefused={onRefused}
        >
          Approve{' '}
          {outline.steps > 0 &&
            `${count(outline.steps, 'step')} on ${count(new Set(lines.flatMap(({ hosts }) => hosts)).size, 'host')}`}
        </Act>
        <Act route="forecast.discard" ask={{ params: { id } }} onDone={again}>
          Discard
        </Act>
        <span class="soft">{planned} You approve what is shown here, and nothing else.</span>
      </p>
    </>
  )
}

const whyOver = ({ state, cluster }: Outline, stale: string | null): readonly string[] | null => {
  if (state === 'discarded') return ['This plan has been discarded.']
  if (state === 'overtaken') return ['This plan is out of date.', `There is a newer one for ${cluster}.`]
  return stale === null
    ? null
    : ['This plan is out of date.', `${asSentence(capital(stale))} Nothing was done.`]
}

/** Shows what a plan would do. This is the only place on the page where a plan can be approved. */
export const Approval = (planned: Planned) => {
  const [{ plan, outline }, [stale, setStale]] = [planned, useState<string | null>(null)]
  const [sentence, ...why] = whyOver(outline, stale) ?? []
  const fatal = useFindings(plan.findings)('fatal')
  if (sentence !== undefined)
    return (
      <Answer mark="next" sentence={sentence} lines={why}>
        <PlanAgain outline={outline} />
      </Answer>
    )
  if (fatal.length > 0)
    return (
      <Answer mark="lost" sentence="This plan can't be approved." lines={fatal}>
        <PlanAgain outline={outline} />
      </Answer>
    )
  if (plan.quiet) return <Answer mark="well" sentence={`Nothing to do: ${plan.cluster} matches this spec.`} />
  return (
    <Answer
      mark="ask"
      sentence={sentenceOf(outline)}
      lines={risksOf(planned).map((said) => asSentence(render(said)))}
    >
      <Approve {...planned} onStale={setStale} />
    </Answer>
  )
}
