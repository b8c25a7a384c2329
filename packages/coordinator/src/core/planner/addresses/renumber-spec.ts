// Gives a spec the addresses that follow from its hosts' moves, those of now and earlier ones.
import {
  type ClusterSpec,
  createMessage,
  type Finding,
  firewallOf,
  type HostId,
  type ResolvedConfig,
} from '@drover/protocol'
import { valueAt, withValueAt } from '../cluster-state/spec-path.ts'
import { finding } from '../finding.ts'
import { findAddressMoves, type MoveInput } from './address-moves.ts'
import {
  renumberAdmins,
  type Renumbered,
  renumberEndpoint,
  type Renumbering,
  renumberNodeNetwork,
  renumberPinnedAddress,
  renumberPool,
  renumberVip,
} from './renumber-values.ts'

type Edit = NonNullable<ResolvedConfig['renumbered']>[number]
type Value = Edit['from']

/** A field of the approved spec, and what the present moves make of it. */
type Field = Renumbered<Value> & { readonly path: Edit['path']; readonly approved: Value }

export type RenumberInput = MoveInput &
  Pick<Renumbering, 'unasked' | 'operator'> & { readonly spec: ClusterSpec }

/** Enough for a spec file that is many moves behind. */
const MAX_REMEMBERED_PER_FIELD = 8

const textOf = (value: unknown): string => [value].flat().join(', ')

const fieldsOf = ({ approved: spec, view }: RenumberInput, renumbering: Renumbering): readonly Field[] => {
  type Renumber<T> = (renumbering: Renumbering, value: T) => Renumbered<T>
  const field = <T extends Value>(path: Edit['path'], approved: T | undefined, renumber: Renumber<T>) =>
    approved === undefined ? [] : [{ path, approved, ...renumber(renumbering, approved) }]
  const each =
    (renumber: Renumber<string>): Renumber<readonly string[]> =>
    (_, list) => {
      const items = list.map((item) => renumber(renumbering, item))
      const values = items.flatMap(({ value }) => value ?? [])
      const needsReview = items.some((item) => item.needsReview)
      return { value: values.length < list.length ? null : [...new Set(values)], needsReview }
    }
  const interfaceOf =
    (host: string): Renumber<string> =>
    ({ moves }, name) => ({
      value:
        moves.find(({ id, from }) => view.hosts[id]?.name === host && from.iface === name)?.to.iface ?? name,
      needsReview: true,
    })
  return [
    ...field(['network', 'node'], spec.network.node, renumberNodeNetwork),
    ...field(['network', 'joinUrl'], spec.network.joinUrl, renumberEndpoint),
    ...field(['apiEndpoint'], spec.apiEndpoint, renumberEndpoint),
    ...field(['vip', 'address'], spec.vip?.address, renumberVip),
    ...field(['tlsSans'], spec.tlsSans, each(renumberEndpoint)),
    ...field(['firewall', 'admins'], firewallOf(spec)?.admins, renumberAdmins),
    ...(spec.addons ?? []).flatMap(({ pool }, at) =>
      field(['addons', String(at), 'pool'], pool, each(renumberPool)),
    ),
    ...Object.entries(spec.nodes ?? {}).flatMap(([host, settings]) => [
      ...field(['nodes', host, 'address'], settings.address, renumberPinnedAddress),
      ...field(['nodes', host, 'interface'], settings.interface, interfaceOf(host)),
      ...field(['nodes', host, 'joinUrl'], settings.joinUrl, renumberEndpoint),
    ]),
  ]
}

const renumberingOf = (input: RenumberInput): Renumbering => {
  const { previous, view, unasked, operator } = input
  const moves = findAddressMoves(input)
  const movesById = Map.groupBy(moves, ({ id }) => id)
  const current = Object.entries(previous.node)
    .filter(([id]) => view.hosts[id as HostId]?.online.value === true)
    .flatMap(([id, { ip, secondIp }]) =>
      [ip, ...(secondIp === undefined ? [] : [secondIp])].map(
        (one) => movesById.get(id as HostId)?.find(({ from }) => from.ip === one)?.to.ip ?? one,
      ),
    )
  return { previous, moves, current, unasked, operator }
}

type Outcome = { readonly edit?: Edit; readonly finding?: Finding; readonly remembered: readonly Edit[] }

/** A value that the user has changed is left alone, unless it is one that an earlier move replaced. */
const outcomeOf = ({ spec, previous }: RenumberInput, field: Field): Outcome => {
  const { path, approved, value: to } = field
  const earlier = (previous.renumbered ?? []).filter(
    (one) => textOf(one.path) === textOf(path) && textOf(one.to) === textOf(approved),
  )
  const known = [...earlier.map((one) => one.from), approved]
  const submitted = textOf(valueAt(spec, path))
  const from = known.find((one) => textOf(one) === submitted)
  const args = { field: path.join('.'), from: submitted }
  if (to === null) {
    const unknown = finding('fatal', createMessage('finding.renumbered.unknown', args))
    return { remembered: [], ...(from === undefined ? {} : { finding: unknown }) }
  }
  const remembered = known
    .filter((one) => textOf(one) !== textOf(to))
    .map((one) => ({ path, from: one, to }))
    .slice(-MAX_REMEMBERED_PER_FIELD)
  if (submitted === textOf(to)) return { remembered }
  if (from === undefined) return { remembered: [] }
  return { remembered, edit: { path, from, to }, finding: editFinding(field, { ...args, to: textOf(to) }) }
}

const editFinding = (
  { approved, needsReview }: Field,
  args: { readonly field: string; readonly from: string; readonly to: string },
): Finding => {
  if (textOf(approved) === args.to) return finding('note', createMessage('finding.renumbered.earlier', args))
  return needsReview
    ? finding('asks', createMessage('finding.renumbered.review', args))
    : finding('note', createMessage('finding.renumbered', args))
}

export type RenumberedSpec = {
  readonly spec: ClusterSpec
  /** The config to resolve from. It remembers the values that were replaced. */
  readonly previous: ResolvedConfig
  readonly findings: readonly Finding[]
}

export const renumberSpec = (input: RenumberInput): RenumberedSpec => {
  const outcomes = fieldsOf(input, renumberingOf(input)).map((field) => outcomeOf(input, field))
  const renumbered = outcomes.flatMap(({ remembered }) => remembered)
  const { renumbered: _before, ...previous } = input.previous
  return {
    spec: outcomes.reduce(
      (spec, { edit }) => (edit ? withValueAt(spec, edit.path, edit.to) : spec),
      input.spec,
    ),
    previous: renumbered.length === 0 ? previous : { ...previous, renumbered },
    findings: outcomes.flatMap((outcome) => outcome.finding ?? []),
  }
}
