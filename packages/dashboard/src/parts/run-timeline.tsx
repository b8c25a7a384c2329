import type { RunResponse } from '@drover/protocol'
import { formatFaultTolerance, formatDuration, type PlanStepGroup } from '@drover/protocol/summary'
import { buildTimeline } from '../timeline.ts'
import { usePage } from '../live/page-context.ts'
import { formatTimeOfDay } from '../format.ts'

/** Describes how many servers the cluster can lose now, and how a later step will change that. */
const describeFaultTolerance = (lines: readonly PlanStepGroup[]): string | null => {
  const changes = lines.filter(({ after }) => after !== null && after.tolerates !== after.toleratedBefore)
  const next = changes.find(({ done, steps }) => done < steps)?.after
  const last = changes.at(-1)?.after
  if (next)
    return `${formatFaultTolerance(next.toleratedBefore)} for now; ${formatFaultTolerance(next.tolerates)} after a later step`
  return last ? formatFaultTolerance(last.tolerates) : null
}

/** A timeline of each host's steps during a run. */
export const RunTimeline = ({
  run,
  lines,
}: {
  readonly run: RunResponse
  readonly lines: readonly PlanStepGroup[]
}) => {
  const { now } = usePage()
  const end = run.endedAt ?? now
  const all = buildTimeline(run, end)
  const length = Math.max(1_000, end - run.startedAt)
  const level = describeFaultTolerance(lines)
  const offsetOf = (at: number): number => Math.min(length, Math.max(0, at - run.startedAt))
  const left = new Set(run.orders.map(({ host }) => host)).size - all.length
  return (
    all.length > 0 && (
      <section class="lanes" style={{ '--all': length }}>
        <h2>Hosts</h2>
        <ol class="clock" aria-hidden="true">
          {[0, length / 2].map((from) => (
            <li style={{ '--from': from }}>{formatTimeOfDay(run.startedAt + from, true)}</li>
          ))}
        </ol>
        {all.map(({ host, bars }) => [
          <h3>{host}</h3>,
          <ol>
            {bars.map(({ id, text, label, from, to, is }) => (
              <li
                key={id}
                class={is}
                title={`${text}, ${formatDuration(to - from)}`}
                style={{ '--from': offsetOf(from), '--to': offsetOf(to) }}
              >
                {label.map((part) => (
                  <span aria-hidden="true">{part}</span>
                ))}
                <span class="hidden">
                  {text}
                  {is === 'failed' && ', failed'}, {formatDuration(to - from)}
                </span>
              </li>
            ))}
          </ol>,
        ])}
        {level !== null && <p class="span">{level}</p>}
        {left > 0 && <p class="soft">{left} more hosts are in the steps below.</p>}
      </section>
    )
  )
}
