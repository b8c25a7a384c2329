// Decides which of a template's boxes are reported, and when they alert.
import {
  createMessage,
  DAY_MS,
  type Finding,
  formatMessage,
  formatNameList,
  type Message,
  type Ms,
} from '@drover/protocol'
import type { TemplateCondition } from '@drover/protocol/templates'
import { finding } from '../planner/finding.ts'

/** For how long a box may have no cluster, or be behind, before it alerts. */
const PATIENCE_MS = {
  /** Only a person can get it further. */
  blocked: 0,
  /** A person has left it like that, and may be about to apply the template. */
  deferred: DAY_MS,
  /** It gets there by itself, at the latest in a weekly window. */
  progressing: 8 * DAY_MS,
  /** It isn't meant to get further, or its rollout or its cluster has the alert. */
  noted: Infinity,
} as const

export type Lag = { readonly kind: keyof typeof PATIENCE_MS; readonly reason: Message }

export type LaggingBox = Lag & {
  readonly host: string
  readonly type: TemplateCondition['type']
  /** For a box with a cluster, only the time that it was on counts. */
  readonly forMs: Ms
}

export const needsPerson = ({ kind, forMs }: LaggingBox): boolean => forMs >= PATIENCE_MS[kind]

const CODES = {
  ClustersCreated: 'finding.box-without-cluster',
  ClustersCurrent: 'finding.box-behind',
} as const

const describe = (template: string, first: LaggingBox, all: readonly LaggingBox[]): Message =>
  createMessage(first.reason.code === 'template.box.replaced' ? 'finding.box-replaced' : CODES[first.type], {
    template,
    hosts: formatNameList(all.map(({ host }) => host)),
    why: `${all.length > 1 ? `${first.host}, for example: ` : ''}${formatMessage(first.reason)}`,
  })

export type TemplateFinding = Finding & { readonly boxes: readonly string[] }

/** Boxes with the same kind of reason share a finding. */
export const templateFindingsOf = (
  template: string,
  boxes: readonly LaggingBox[],
): readonly TemplateFinding[] =>
  [...Map.groupBy(boxes, (box) => [box.type, box.reason.code, needsPerson(box)].join()).values()].flatMap(
    (group) =>
      group.slice(0, 1).map((first) => ({
        ...finding(needsPerson(first) ? 'asks' : 'note', describe(template, first, group)),
        boxes: group.map(({ host }) => host),
      })),
  )

export const templateConditionsOf = (template: string, boxes: readonly LaggingBox[]): TemplateCondition[] =>
  (['ClustersCreated', 'ClustersCurrent'] as const).map((type) => {
    const lagging = boxes.filter((box) => box.type === type)
    const named = lagging.some(needsPerson) ? lagging.filter(needsPerson) : lagging
    const [first] = named
    if (first === undefined) return { type, status: 'True', hosts: [], message: null }
    const status = needsPerson(first) ? 'False' : 'Unknown'
    return { type, status, hosts: named.map(({ host }) => host), message: describe(template, first, named) }
  })
