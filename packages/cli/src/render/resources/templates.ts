import { formatMessage } from '@drover/protocol'
import { formatBoxRevision, formatLabels } from '@drover/protocol/summary'
import type { TemplateBox, TemplateResponse, TemplateSummary } from '@drover/protocol/templates'
import { sanitizeText } from '../../sanitize-text.ts'
import { renderList, type ResourceListing } from '../text/list-output.ts'
import { formatAge } from '../text/units.ts'

export const templateListing = (now: number): ResourceListing<TemplateSummary> => ({
  name: ({ name }) => name,
  none: 'No templates. Add one with: drover apply -f FILE',
  columns: [
    ['NAME', ({ name }) => name],
    ['REVISION', ({ revision }) => String(revision)],
    ['SELECTS', ({ select }) => formatLabels(select)],
    ['CURRENT', ({ counts }) => String(counts.current)],
    ['BEHIND', ({ counts }) => String(counts.behind)],
    ['WAITING', ({ counts }) => String(counts.waiting)],
    ['UNHEALTHY', ({ counts }) => String(counts.unhealthy)],
    ['OFFLINE', ({ counts }) => String(counts.offline)],
  ],
  wide: [
    ['K3S', ({ version }) => version],
    ['APPROVED', ({ approvedBy, approvedAt }) => `${formatAge(now, approvedAt)} by ${approvedBy}`],
    ['ROLLOUT', ({ rollout }) => rollout],
  ],
})

const BOX_LISTING: ResourceListing<TemplateBox> = {
  name: ({ host }) => host,
  none: 'No host has its labels yet.',
  columns: [
    ['CLUSTER', ({ cluster, state }) => (state === 'waiting' ? '-' : (cluster ?? '-'))],
    ['HOST', ({ host }) => host],
    ['REVISION', (box) => formatBoxRevision(box) ?? '-'],
    ['HEALTH', ({ health }) => health ?? '-'],
    ['STATE', ({ state, reason }) => (reason === null ? state : `${state}: ${formatMessage(reason)}`)],
  ],
}

export const describeTemplate = (template: TemplateResponse, now: number): string => {
  const { name, revision, revisionForNewHosts, version, approvedBy, approvedAt, rollout, boxes } = template
  const given =
    revisionForNewHosts === null
      ? 'wait for the first rollout'
      : `get revision ${String(revisionForNewHosts)}`
  const head = [
    `Template ${name}, revision ${String(revision)}, with k3s ${version}. ${approvedBy} approved it ${formatAge(now, approvedAt)}, as rollout ${rollout}.`,
    `Admitted hosts with ${formatLabels(template.select)} ${given}.`,
  ]
  return sanitizeText(`${head.join('\n')}\n\n${renderList(boxes, BOX_LISTING, 'table')}`)
}
