import type { RunShown } from '@drover/protocol'
import { canLose, span, type StepLine } from '@drover/protocol/say'
import { lanes } from '../lanes.ts'
import { usePage } from '../live/page.ts'
import { timeOfDay } from '../words.ts'

/** Describes how many servers the cluster can lose now, and how a later step will change that. */
const levelOf = (lines: readonly StepLine[]): string | null => {
  const changes = lines.filter(({ after }) => after !== null && after.tolerates !== after.toleratedBefore)
  const [next, last] = [changes.find(({ done, steps }) => done < steps)?.after, changes.at(-1)?.after]
  if (next) return `${canLose(next.toleratedBefore)} for now; ${canLose(next.tolerates)} after a later step`
  return last ? canLose(last.tolerates) : null
}

/** A timeline of each host's steps during a run. */
export const Lanes = ({ run, lines }: { readonly run: RunShown; readonly lines: readonly StepLine[] }) => {
  const { now } = usePage()
  const end = run.endedAt ?? now
  const [all, length, level] = [lanes(run, end), Math.max(1_000, end - run.startedAt), levelOf(lines)]
  const place = (at: number): number => Math.min(length, Math.max(0, at - run.startedAt))
  const left = new Set(run.orders.map(({ host }) => host)).size - all.length
  return (
    all.length > 0 && (
      <section class="lanes" style={{ '--all': length }}>
        <h2>Hosts</h2>
        <ol class="clock" aria-hidden="true">
          {[0, length / 2].map((from) => (
            <li style={{ '--from': from }}>{timeOfDay(run.startedAt + from, true)}</li>
          ))}
        </ol>
        {all.map(({ host, bars }) => [
          <h3>{host}</h3>,
          <ol>
            {bars.map(({ id, text, label, from, to, is }) => (
              <li
                key={id}
                class={is}
                title={`${text}, ${span(to - from)}`}
                style={{ '--from': place(from), '--to': place(to) }}
              >
                {label.map((part) => (
                  <span aria-hidden="true">{part}</span>
                ))}
                <span class="hidden">
                  {text}
                  {is === 'failed' && ', failed'}, {span(to - from)}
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
