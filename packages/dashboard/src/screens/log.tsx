import { useState } from 'preact/hooks'
import type { ActivityLogEntry } from '@drover/protocol'
import { pluralize } from '@drover/protocol/summary'
import { useQuery, usePage } from '../live/page-context.ts'
import { ActionButton } from '../parts/action-button.tsx'
import { StatusHeadline, Loading } from '../parts/headline.tsx'
import { StatusIcon } from '../parts/status-icon.tsx'
import { type TableRow, TableSection } from '../parts/table.tsx'
import { FormattedText } from '../parts/text.tsx'
import { withQuery } from '../page-location.ts'
import { formatDay, formatTimeOfDay, isSameDay } from '../format.ts'

const TABS = [
  ['people', 'Users'],
  ['drover', 'Drover'],
  ['both', 'Both'],
] as const

type LogPage = { readonly entries: readonly ActivityLogEntry[]; readonly earlier: string | null }

const rowOf = ({
  id,
  at,
  who,
  from,
  text,
  cluster,
  forecast: plan,
  does,
  refused,
}: ActivityLogEntry): TableRow => ({
  key: id,
  from: [id],
  cells: () => [
    <time title={new Date(at).toISOString()}>{formatTimeOfDay(at, true)}</time>,
    who ?? 'Drover',
    refused === null ? (
      plan === null || cluster === null ? (
        <FormattedText>{text}</FormattedText>
      ) : (
        <a href={`/c/${cluster}/plan/${plan}`}>
          {does === undefined ? text : `approved the plan that ${does}`}
        </a>
      )
    ) : (
      [<StatusIcon is="lost" />, <FormattedText>{`${text}; refused: ${refused}`}</FormattedText>]
    ),
    cluster,
    from,
  ],
})

const logHeadline = ({ entries, earlier }: LogPage, now: number, by: string): string => {
  const today = entries.filter(({ at }) => isSameDay(at, now))
  const userActions = today.filter(({ who }) => who !== null)
  const atLeast = earlier !== null && today.length === entries.length ? 'at least ' : ''
  const users = new Set(userActions.map(({ who }) => who)).size
  if (by === 'drover') return `Audit log: ${atLeast}${pluralize(today.length, 'event')} from Drover today.`
  if (users === 0) return `Audit log: no user actions ${atLeast === '' ? 'today' : 'recently'}.`
  return `Audit log: ${atLeast}${pluralize(userActions.length, 'action')} by ${pluralize(users, 'user')} today.`
}

const Entries = ({ by }: { readonly by: (typeof TABS)[number][0] }) => {
  const { place, url, now } = usePage()
  const { cluster, host } = Object.fromEntries(place.query)
  const query = { cluster, host, by: by === 'both' ? undefined : by }
  // Once the user loads earlier entries, the list stops refreshing.
  const [longer, setLonger] = useState<LogPage | null>(null)
  const newest = useQuery('audit.log', { query }, longer === null && Math.floor(now / 5_000))
  const read = longer ?? newest.value
  if (read === null) return <Loading />
  return (
    <>
      <StatusHeadline sentence={logHeadline(read, now, by)}>
        <p class="tabs">
          {TABS.map(([key, text]) => (
            <a href={withQuery(url, 'by', key)} aria-current={key === by || undefined}>
              {text}
            </a>
          ))}
        </p>
      </StatusHeadline>
      {[...Map.groupBy(read.entries, ({ at }) => formatDay(at, now))].map(([day, entries], at) => (
        <TableSection
          key={day}
          title={day}
          kind="log"
          isHeadHidden={at > 0}
          columns={[['When'], ['Who'], ['What', 2], ['Where'], ['From']]}
          rows={entries.map(rowOf)}
        />
      ))}
      {read.earlier !== null && (
        <section>
          <p>
            <ActionButton
              route="audit.log"
              request={{ query: { ...query, before: read.earlier } }}
              onDone={({ entries, earlier }) =>
                setLonger({ entries: [...read.entries, ...entries], earlier })
              }
            >
              Earlier
            </ActionButton>
          </p>
        </section>
      )}
    </>
  )
}

export const AuditLogScreen = () => {
  const { place, url } = usePage()
  const [by] = TABS.find(([key]) => key === place.query.get('by')) ?? TABS[0]
  return <Entries key={url} by={by} />
}
