import { useState } from 'preact/hooks'
import { formatBoxRevision, formatLabels } from '@drover/protocol/summary'
import type { TemplateBox, TemplateSummary } from '@drover/protocol/templates'
import { formatCounts } from '../format.ts'
import { usePage, usePollingRound, useQuery } from '../live/page-context.ts'
import { ActionButton } from '../parts/action-button.tsx'
import { Loading, StatusHeadline } from '../parts/headline.tsx'
import { Section } from '../parts/section.tsx'
import { Table, TableSection } from '../parts/table.tsx'
import { FormattedText } from '../parts/text.tsx'

/** Each box has one state, and besides that its health. */
const countsOf = ({ counts: { unhealthy, offline, ...states } }: TemplateSummary): string =>
  [formatCounts(states) || 'no hosts yet', formatCounts({ unhealthy, offline })]
    .filter(Boolean)
    .join('; of these, ')

/** The screen that lists templates. */
export const TemplateListScreen = () => {
  const { value } = useQuery('template.list', {}, usePollingRound())
  if (value === null) return <Loading />
  const rows = value.map((template) => ({
    key: template.name,
    cells: () => [
      <a href={`/templates/${template.name}`}>{template.name}</a>,
      template.revision,
      formatLabels(template.select),
      countsOf(template),
    ],
  }))
  return (
    <>
      <StatusHeadline
        sentence={rows.length === 0 ? 'There are no templates.' : 'Templates'}
        lines={[
          'A template gives each admitted host its own cluster. To add or change one: `drover apply -f FILE`',
        ]}
      />
      <TableSection
        title="By name"
        columns={[['Template'], ['Revision'], ['Selects', 2], ['Clusters', 2]]}
        rows={rows}
      />
    </>
  )
}

/** A pending host is approved on its own screen, which shows its fingerprint. */
const AdmitButton = ({ name }: { readonly name: string }) => {
  const [isAdmitted, setAdmitted] = useState(false)
  if (usePage().live.hosts.some((host) => host.name === name && host.state === 'pending'))
    return <a href={`/h/${name}`}>Approve…</a>
  return isAdmitted ? (
    <span role="status">Admitted.</span>
  ) : (
    <ActionButton route="host.approve" request={{ params: { name } }} onDone={() => setAdmitted(true)}>
      Admit {name}
    </ActionButton>
  )
}

const boxRowOf = ({ host, cluster, state, health, reason, ...box }: TemplateBox) => ({
  key: host,
  cells: () => [
    state === 'waiting' ? 'none yet' : <a href={`/c/${cluster ?? ''}`}>{cluster}</a>,
    <a href={`/h/${host}`}>{host}</a>,
    formatBoxRevision(box),
    health,
    [
      <FormattedText>{reason?.text ?? ''}</FormattedText>,
      reason?.code === 'template.box.not-admitted' && (
        <p class="does">
          <AdmitButton name={host} />
        </p>
      ),
    ],
  ],
})

/** The screen of one template. The clusters that are behind or unhealthy come first. */
export const TemplateScreen = () => {
  const params = { name: usePage().place.name }
  const { value } = useQuery('template.read', { params }, usePollingRound())
  if (value === null) return <Loading />
  const { name, revision, revisionForNewHosts, boxes, counts, conditions = [] } = value
  const mark = counts.behind + counts.waiting + counts.unhealthy === 0 ? 'well' : 'wait'
  const isFine = ({ state, health }: TemplateBox): number =>
    Number(state === 'current' && health === 'healthy')
  const given =
    revisionForNewHosts === null
      ? 'wait for the first rollout'
      : `get revision ${String(revisionForNewHosts)}`
  return (
    <>
      <StatusHeadline
        mark={conditions.some(({ status }) => status === 'False') ? 'ask' : mark}
        sentence={`Template ${name}, revision ${String(revision)}: ${countsOf(value)}.`}
        lines={[`Admitted hosts with ${formatLabels(value.select)} ${given}.`]}
      >
        <p>
          <a href={`/rollouts/${value.rollout}`}>See its last rollout</a>
        </p>
      </StatusHeadline>
      <Section title="Clusters and hosts">
        <Table
          columns={[['Cluster'], ['Host'], ['Revision'], ['Health'], ['Why it is behind', 2]]}
          rows={boxes.toSorted((a, b) => isFine(a) - isFine(b)).map(boxRowOf)}
        />
      </Section>
    </>
  )
}
