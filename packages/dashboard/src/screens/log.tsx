import { useState } from 'preact/hooks'
import type { LogEntry } from '@drover/protocol'
import { count } from '@drover/protocol/say'
import { useAnswer, usePage } from '../live/page.ts'
import { Act } from '../parts/act.tsx'
import { Answer, Missing } from '../parts/answer.tsx'
import { Mark } from '../parts/mark.tsx'
import { Part } from '../parts/part.tsx'
import { type Row, Table } from '../parts/table.tsx'
import { withQuery } from '../route-of.ts'
import { dayOf, timeOfDay } from '../words.ts'

const TABS = [
  ['people', 'People'],
  ['drover', 'Drover'],
  ['both', 'Both'],
] as const

type Read = { readonly entries: readonly LogEntry[]; readonly earlier: string | null }

const rowOf = ({ id, at, who, from, text, cluster, forecast, refused }: LogEntry): Row => ({
  key: id,
  from: [id],
  cells: () => [
    <time title={new Date(at).toISOString()}>{timeOfDay(at, true)}</time>,
    who ?? 'Drover',
    refused === null ? (
      forecast === null || cluster === null ? (
        text
      ) : (
        <a href={`/c/${cluster}/plan/${forecast}`}>{text}</a>
      )
    ) : (
      [<Mark is="lost" />, `${text}; refused: ${refused}`]
    ),
    cluster,
    from,
  ],
})

const sentenceOf = ({ entries, earlier }: Read, now: number, by: string): string => {
  const today = entries.filter(({ at }) => dayOf(at, now) === 'Today')
  const [deeds, least] = [
    today.filter(({ who }) => who !== null),
    earlier !== null && today.length === entries.length ? 'at least ' : '',
  ]
  const people = new Set(deeds.map(({ who }) => who)).size
  if (by === 'drover') return `Drover noted ${least}${count(today.length, 'thing')} today.`
  if (people === 0)
    return least === '' ? 'Nobody has done anything today.' : 'Lately, only Drover has done anything.'
  return `${people === 1 ? '1 person' : `${String(people)} people`} did ${least}${count(deeds.length, 'thing')} today; Drover did the rest.`
}

const Entries = ({ by }: { readonly by: (typeof TABS)[number][0] }) => {
  const { place, url, now } = usePage()
  const { cluster, host } = Object.fromEntries(place.query)
  const query = { cluster, host, by: by === 'both' ? undefined : by }
  // Once the user loads earlier entries, the list stops refreshing.
  const [longer, setLonger] = useState<Read | null>(null)
  const newest = useAnswer('audit.log', { query }, longer === null && Math.floor(now / 5_000))
  const read = longer ?? newest.value
  if (read === null) return <Missing refusal={newest.refusal} />
  return (
    <>
      <Answer sentence={sentenceOf(read, now, by)}>
        <p class="tabs">
          {TABS.map(([key, text]) => (
            <a href={withQuery(url, 'by', key)} aria-current={key === by || undefined}>
              {text}
            </a>
          ))}
        </p>
      </Answer>
      {[...Map.groupBy(read.entries, ({ at }) => dayOf(at, now))].map(([day, entries], at) => (
        <Part key={day} title={day}>
          <Table
            kind="log"
            isHeadHidden={at > 0}
            columns={[['When'], ['Who'], ['What', 2], ['Where'], ['From']]}
            rows={entries.map(rowOf)}
          />
        </Part>
      ))}
      {read.earlier !== null && (
        <section>
          <p>
            <Act
              route="audit.log"
              ask={{ query: { ...query, before: read.earlier } }}
              onDone={({ entries, earlier }) =>
                setLonger({ entries: [...read.entries, ...entries], earlier })
              }
            >
              Earlier
            </Act>
          </p>
        </section>
      )}
    </>
  )
}

export const Log = () => {
  const { place, url } = usePage()
  const [by] = TABS.find(([key]) => key === place.query.get('by')) ?? TABS[0]
  return <Entries key={url} by={by} />
}
