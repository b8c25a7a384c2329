import type { HostView } from '@drover/protocol'
import { hostIdOf } from '@drover/test/kit/builders/host-id.ts'
import { buildHost } from '@drover/test/kit/builders/host.ts'
import { convergedPlannerInput } from '@drover/test/kit/builders/member.ts'
import { buildPlannerInput } from '@drover/test/kit/builders/planner-input.ts'
import { buildSpec } from '@drover/test/kit/builders/spec.ts'
import { describe, expect, it } from 'vitest'
import { confirmRecord } from './confirm-record.ts'

const IPS: Readonly<Record<string, string>> = {
  one: '10.0.0.11',
  two: '10.0.0.12',
  three: '10.0.0.13',
  spare: '10.0.0.14',
}
const clusterOf = (names: readonly string[]) =>
  convergedPlannerInput(
    buildPlannerInput({
      hosts: names.map((name) => buildHost({ name, ip: IPS[name] })),
      spec: buildSpec({ servers: { count: 3 } }),
    }).input,
  )
const { resolved: recorded, ...converged } = clusterOf(['one', 'two', 'three'])
const hosts: Readonly<Record<string, HostView>> = {
  ...converged.view.hosts,
  [hostIdOf('spare')]: { ...clusterOf(['one', 'two', 'spare']).view.hosts[hostIdOf('spare')], cluster: null },
}

type Situation = {
  readonly listed: readonly string[]
  readonly witnesses?: readonly string[]
  readonly off?: readonly string[]
  /** The hosts that have been through a restore since the backup. */
  readonly restored?: readonly string[]
  readonly changes?: Readonly<Record<string, object>>
}

/** The database has the servers one, two and three. The spare has an etcd of the cluster too. */
const confirm = ({ listed, witnesses = listed, off = ['three'], restored = [], changes = {} }: Situation) => {
  const reports = Object.entries(hosts).map(([id, host]): [string, object] => {
    const claim = { ...host.own.claim, incarnation: restored.includes(host.name) ? 2 : 1 }
    const online = { ...host.online, value: !off.includes(host.name) }
    return [id, { ...host, online, own: { ...host.own, claim }, ...changes[host.name] }]
  })
  const view = { ...converged.view, hosts: Object.fromEntries(reports) }
  return confirmRecord(
    { ...converged, view, incarnation: 1, artifacts: recorded.artifacts, previous: recorded },
    {
      incarnation: restored.length > 0 ? 2 : 1,
      voters: listed.map((name) => ({ host: hostIdOf(name), ip: IPS[name] })),
      witnesses: witnesses.map((name) => ({ id: hostIdOf(name), nodes: new Map() })),
    },
  )?.resolved
}

describe('a replacement that the database has missed', () => {
  const listed = ['one', 'two', 'spare']

  it('becomes a server, and the one that it has replaced counts as lost', () => {
    const { roles = {}, node, lost = {} } = confirm({ listed }) ?? {}
    expect(Object.keys(roles).toSorted()).toEqual(listed.map(hostIdOf).toSorted())
    expect(node?.[hostIdOf('spare')]?.ip).toBe(IPS['spare'])
    expect(lost).toEqual({ [hostIdOf('three')]: { role: 'server', at: converged.now, unasked: true } })
  })

  it.each<Situation & { when: string }>([
    { when: "etcd doesn't list it", listed: ['one', 'two'] },
    { when: 'only one server has that list', listed, witnesses: ['one'] },
    { when: 'the server that it would replace votes', listed, off: [] },
    { when: 'its join token allows only agents', listed, changes: { spare: { mayBe: 'agent' } } },
    { when: 'it awaits approval', listed, changes: { spare: { state: 'pending' } } },
  ])("isn't accepted if $when", (situation) => {
    expect(confirm(situation)).toBeUndefined()
  })

  it("isn't accepted with older data than the list", () => {
    expect(confirm({ listed, restored: ['one', 'two'], witnesses: ['one', 'two'] })?.roles).toEqual(
      recorded.roles,
    )
  })
})

describe('a restore that the database has missed', () => {
  it('counts once most servers confirm it, and one of them becomes the first', () => {
    const others = ['one', 'two', 'three'].filter((name) => hostIdOf(name) !== recorded.seed)
    const off = ['one', 'two', 'three'].filter((name) => !others.includes(name))
    const { incarnation, seed } = confirm({ listed: others, restored: others, off }) ?? {}
    expect(incarnation).toBe(2)
    expect(others.map(hostIdOf)).toContain(seed)
  })

  it('counts if a replacement makes the majority', () => {
    const listed = ['one', 'spare']
    expect(confirm({ listed, restored: listed, off: ['two', 'three'] })?.incarnation).toBe(2)
  })

  it("doesn't count on the word of one server that lists only itself", () => {
    expect(confirm({ listed: ['one'], restored: ['one'], off: ['two', 'three'] })).toBeUndefined()
  })
})
