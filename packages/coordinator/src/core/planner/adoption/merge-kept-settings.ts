// An adoption keeps what the spec doesn't have in 60-adopted.yaml, which overrides Drover's drop-in. Once the
// spec changes such a setting, its kept value moves into the drop-in. From there it changes like any other
// setting, with a restart and a rollback, or not at all if the spec has the same value.
import {
  type ConfigValue,
  createMessage,
  type K3sConfig,
  K3sConfigSchema,
  type PlannerInput,
  renderK3sConfig,
  type Rule,
} from '@drover/protocol'
import { parseDocument } from 'yaml'
import { configToFlags } from '../../adoption/effective-settings.ts'
import { makeAction } from '../actions/action.ts'
import { decideForEachMember } from '../actions/rule-results.ts'
import { type Member, remainingMembersOf } from '../cluster-state/members.ts'
import { hostConfig } from '../desired-state/host-config.ts'
import { hasWrongValues } from '../host-setup/damaged-settings.ts'

type Merge = { readonly keys: string[]; readonly config: K3sConfig }

/** True if a value of Drover's drop-in is another way to write these kept values. */
export const isSameSetting = (
  key: string,
  value: ConfigValue | undefined,
  kept: readonly string[],
): boolean => {
  const text = (values: readonly string[]): string =>
    (key.endsWith('-arg') ? values : values.toSorted())
      .join('\n')
      .replace(key === 'write-kubeconfig-mode' ? /^0+/ : '', '')
  return value !== undefined && text(configToFlags({ [key]: value })[key] ?? []) === text(kept)
}

const parseDropIn = (text: string): K3sConfig | undefined => {
  const doc = parseDocument(text, { logLevel: 'silent' })
  return doc.errors.length > 0 ? undefined : K3sConfigSchema.safeParse(doc.toJS({ maxAliasCount: 0 })).data
}

const mergeOf = (input: PlannerInput, member: Member): Merge | null => {
  const { id } = member
  const { config, drift } = member.own
  if (config?.kept === undefined || hasWrongValues(member) || drift.files !== undefined) return null
  const written = parseDropIn(config.text)
  if (written === undefined) return null
  const wanted = hostConfig(input, id)
  const moved = Object.entries(config.kept).flatMap(([key, values]): [string, ConfigValue][] => {
    const value = wanted[key]
    if (value === undefined || String(value) === String(written[key]) || values.includes('********'))
      return []
    if (isSameSetting(key, value, values)) return [[key, value]]
    // Drover changes `server` automatically when servers are added or removed. Such a change must not replace
    // the kept URL, which may be that of a load balancer.
    if (key === 'server' && !hasJoinUrl(input, id)) return []
    return [[key, values.length === 1 ? values.join() : [...values]]]
  })
  const keys = moved.map(([key]) => key).toSorted()
  return keys.length === 0 ? null : { keys, config: { ...written, ...Object.fromEntries(moved) } }
}

const hasJoinUrl = ({ spec, view }: PlannerInput, id: Member['id']): boolean =>
  (spec.nodes?.[view.hosts[id]?.name ?? '']?.joinUrl ?? spec.network.joinUrl) !== undefined

export const hasSettingsToMerge = (input: PlannerInput): boolean =>
  remainingMembersOf(input).some((member) => mergeOf(input, member) !== null)

/** The input as it is after the merge, so that checks compare the spec with the settings that k3s runs with. */
export const withKeptSettingsMerged = (input: PlannerInput): PlannerInput => {
  const merged = remainingMembersOf(input).flatMap((member) => {
    const merge = mergeOf(input, member)
    const host = input.view.hosts[member.id]
    if (merge === null || !host?.own.config) return []
    const rest = <T>(all: Readonly<Record<string, T>> = {}): Record<string, T> =>
      Object.fromEntries(Object.entries(all).filter(([key]) => !merge.keys.includes(key)))
    const { kept, overridden } = host.own.config
    const after = { text: renderK3sConfig(merge.config), kept: rest(kept), overridden: rest(overridden) }
    return [[member.id, { ...host, own: { ...host.own, config: { ...host.own.config, ...after } } }] as const]
  })
  return merged.length === 0
    ? input
    : { ...input, view: { ...input.view, hosts: { ...input.view.hosts, ...Object.fromEntries(merged) } } }
}

/** Moves the kept settings that the spec now sets into Drover's drop-in. Nothing restarts. */
export const mergeKeptSettings: Rule = {
  independent: false,
  decide: (input) =>
    decideForEachMember(input, remainingMembersOf(input), (member) => {
      const merge = mergeOf(input, member)
      if (merge === null) return null
      const params = { role: member.role, cluster: input.spec.cluster, ...merge }
      const why = createMessage('why.merge-settings', { host: member.name })
      return makeAction(['k3s.merge-settings', member.id], params, why)
    }),
}
