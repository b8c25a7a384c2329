import { ClusterNameSchema, createMessage, type HostId, type Message } from '@drover/protocol'
import { hasLabels } from '@drover/protocol/summary'
import {
  fillPlaceholders,
  findMistypedLabel,
  missingLabelsOf,
  type Template,
  type TemplateHost,
} from '@drover/protocol/templates'

type Labels = TemplateHost['labels']

export type BoxHost = TemplateHost & {
  readonly id: HostId
  readonly isAdmitted: boolean
  /** Null for a free host. */
  readonly cluster: {
    readonly name: string
    readonly template: string | null
    /** The cluster's first server, which represents the cluster. */
    readonly server: HostId
    readonly hostCount: number
  } | null
}

type AssignInput = {
  readonly template: Pick<Template, 'name' | 'select' | 'cluster' | 'placeholders'>
  readonly hosts: readonly BoxHost[]
  /** The selectors of all templates. */
  readonly selectors: readonly Pick<Template, 'name' | 'select'>[]
  /** Returns the name of a server of the cluster with this name, or null if there is no such cluster. */
  readonly serverOf: (cluster: string) => string | null
}

/** A host that is in one of the template's clusters, or is free and has the labels that the template selects. */
export type Box = {
  readonly host: BoxHost
  /** The name of the host's current or future cluster. Null if a label needed for the name is missing. */
  readonly cluster: string | null
  /** Why the template must not change this host, or null. */
  readonly obstacle: Message | null
}

const labelObstacleOf = (placeholders: readonly string[], host: BoxHost): Message | null => {
  const [key] = missingLabelsOf(placeholders, host)
  if (key !== undefined) return createMessage('template.box.no-label', { host: host.name, key })
  const mistyped = findMistypedLabel(placeholders, host)
  return mistyped === undefined
    ? null
    : createMessage('template.box.label-type', { host: host.name, ...mistyped })
}

export const notSelected = ({ name }: TemplateHost, select: Labels): Message => {
  const selector = Object.entries(select).map(([key, value]) => `${key}=${value}`)
  return createMessage('template.box.not-selected', { host: name, selector: selector.join(' ') })
}

/** A cluster keeps its name, even if its host's labels change. */
const memberObstacleOf = ({ template }: AssignInput, host: BoxHost): Message | null => {
  if (host.cluster?.hostCount !== 1) return createMessage('template.box.several-hosts')
  if (!hasLabels(host.labels, template.select)) return notSelected(host, template.select)
  return labelObstacleOf(template.placeholders, host)
}

const nameObstacleOf = ({ serverOf }: AssignInput, host: BoxHost, cluster: string): Message | null => {
  if (!ClusterNameSchema.safeParse(cluster).success)
    return createMessage('template.box.bad-name', { cluster })
  const other = serverOf(cluster)
  return other === null ? null : createMessage('template.box.name-taken', { cluster, other, host: host.name })
}

const freeBoxOf = (input: AssignInput, host: BoxHost): Box => {
  const { template, selectors } = input
  const hasName = missingLabelsOf([template.cluster], host).length === 0
  const cluster = hasName ? fillPlaceholders(template.cluster, host) : null
  const other = selectors.find(({ name, select }) => name !== template.name && hasLabels(host.labels, select))
  const obstacle =
    other === undefined
      ? (labelObstacleOf([template.cluster, ...template.placeholders], host) ??
        nameObstacleOf(input, host, cluster ?? '') ??
        (host.isAdmitted ? null : createMessage('template.box.not-admitted', { host: host.name })))
      : createMessage('template.box.two-templates', { other: other.name })
  return { host, cluster, obstacle }
}

/**
 * If two hosts would get the same cluster name, both are blocked, because their order of arrival is
 * arbitrary.
 */
const withoutSharedNames = (boxes: readonly Box[]): readonly Box[] => {
  const byName = Map.groupBy(
    boxes.filter(({ obstacle }) => obstacle === null),
    ({ cluster }) => cluster,
  )
  return boxes.map((box) => {
    const other = box.obstacle === null ? byName.get(box.cluster)?.find((one) => one !== box) : undefined
    if (other === undefined) return box
    const args = { other: other.host.name, cluster: box.cluster ?? '' }
    return { ...box, obstacle: createMessage('template.box.same-name', args) }
  })
}

/** True for a box of another template that now has only this template's labels. */
const isMovingIn = ({ template, selectors }: AssignInput, { cluster, labels }: BoxHost): boolean =>
  typeof cluster?.template === 'string' &&
  hasLabels(labels, template.select) &&
  !selectors.some(({ name, select }) => name !== template.name && hasLabels(labels, select))

/**
 * Decides what a template may do with each host. It may change only clusters that a template has created, and
 * create one only on a free, admitted host that no other template selects. It never deletes one.
 */
export const assignBoxes = (input: AssignInput): readonly Box[] => {
  const { template, hosts } = input
  const members = hosts.filter(
    (host) =>
      host.cluster?.server === host.id &&
      (host.cluster.template === template.name || isMovingIn(input, host)),
  )
  const free = hosts.filter(({ cluster, labels }) => cluster === null && hasLabels(labels, template.select))
  return [
    ...members.map((host) => ({
      host,
      cluster: host.cluster?.name ?? null,
      obstacle: memberObstacleOf(input, host),
    })),
    ...withoutSharedNames(free.map((host) => freeBoxOf(input, host))),
  ]
}
