import { ClusterNameSchema, say } from '@drover/protocol'
import { buildHost } from '@drover/test/kit/builders/host.ts'
import { hostIdOf } from '@drover/test/kit/builders/host-id.ts'
import { preparedFacts, settledInput, withFacts } from '@drover/test/kit/builders/member.ts'
import { buildInput } from '@drover/test/kit/builders/plan-input.ts'
import { buildSpec } from '@drover/test/kit/builders/spec.ts'
import { expect, it } from 'vitest'
import { makeAction } from '../core/planner/actions/action.ts'
import { startAction } from '../core/planner/actions/start-action.ts'
import { seedOf } from '../core/planner/servers/members.ts'
import { planCluster } from '../core/planner/plan-cluster.ts'
import { orderParams } from './order-params.ts'

const CA = 'a'.repeat(64)
const NAMES = ['one', 'two']
const hosts = NAMES.map((name, index) => buildHost({ name, ip: `10.0.0.${String(11 + index)}` }))
const spec = buildSpec({ servers: { names: ['one'] }, agents: { names: ['two'] } })
const bare = buildInput({ hosts, spec }).input
const settled = settledInput(bare)

/** Lists the CA that each order of the next round carries. */
const told = (input: typeof bare, ca: string | null): readonly string[] =>
  planCluster(input).actions.map((action) => {
    const params = orderParams(action, { settled: null, ca, capability: 2 }) as { readonly ca?: string }
    return `${action.kind} ${input.view.hosts[action.host]?.name ?? ''}: ${params.ca ?? '-'}`
  })

it('sends the CA to a joining host when it starts, but not to the first server', () => {
  const joins = withFacts(settled, { [hostIdOf('two')]: preparedFacts(settled, hostIdOf('two')) })
  const agent = { role: 'agent', state: 'stopped', wasActive: false, current: false, incarnation: 1 } as const
  const input = withFacts(joins, { [hostIdOf('two')]: { k3s: agent } })
  expect(told(input, CA)).toEqual([`k3s.start two: ${CA}`])
  expect(told(input, null)).toEqual(['k3s.start two: -'])
  const first = withFacts(settled, { [hostIdOf('one')]: { config: null, k3s: null } }, 'down')
  expect(told(first, CA)).toContain('k3s.config one: -')
})

it('sends the CA with the config of a host that joins through another host', () => {
  const lost = withFacts(settled, { [hostIdOf('two')]: { config: null } })
  expect(told(lost, CA)).toEqual([`k3s.config two: ${CA}`])
})

it('sends the CA to adopted hosts, except the server that reports the tokens', () => {
  const [one, two] = [hostIdOf('one'), hostIdOf('two')]
  const claim = { cluster: ClusterNameSchema.parse('home'), incarnation: 1, seed: one }
  const runs = { version: 'v1.36.2+k3s1', sha256: 'b'.repeat(64), datastore: 'sqlite' } as const
  const adopted = (tells: boolean): unknown => {
    const params = { role: tells ? 'server' : 'agent', claim, config: {}, kept: {}, ...runs, tells } as const
    const action = makeAction(['k3s.adopt', tells ? one : two], params, say('why.adopt'))
    return orderParams(action, { settled: null, ca: CA, capability: 2 })
  }
  expect(adopted(false)).toMatchObject({ ca: CA })
  expect(adopted(true)).not.toHaveProperty('ca')
})

it('sends the shared settings revision to an agent node, unless its Drover agent is too old', () => {
  const changed = { ...settled, settled: { ...settled.settled, shared: 2 } }
  const { k3s } = settled.view.hosts[hostIdOf('two')]?.own ?? {}
  const input = k3s ? withFacts(changed, { [hostIdOf('two')]: { k3s: { ...k3s, shared: 1 } } }) : changed
  const [restart] = planCluster(input).actions
  expect(restart?.kind).toBe('k3s.start')
  const params = [2, 1].map((capability) =>
    restart === undefined ? null : orderParams(restart, { settled: null, ca: null, capability }),
  )
  expect(params).toMatchObject([{ shared: 2 }, {}])
  expect(params[1]).not.toHaveProperty('shared')
  expect(planCluster(changed).actions).toEqual([])
})

it('requests new certificates only if the Drover agent can renew them', () => {
  const rotated = { ...settled, settled: { ...settled.settled, rotated: { certificates: 1 } } }
  const seed = seedOf(rotated)
  if (seed === undefined) throw new Error('there is no server')
  const restart = startAction(rotated, seed, true)
  const known = { settled: null, ca: null, capability: 1 }
  expect(orderParams(restart, { ...known, capability: 2 })).toMatchObject({ certificates: 1 })
  expect(orderParams(restart, known)).not.toHaveProperty('certificates')
})

it('sends token revisions only if the Drover agent records them', () => {
  const rotated = { ...settled, settled: { ...settled.settled, rotated: { 'agent-token': 2 } } }
  const bareHost = withFacts(rotated, { [hostIdOf('two')]: { config: null } })
  const [config] = planCluster(bareHost).actions
  if (config?.kind !== 'k3s.config') throw new Error('no settings are written')
  const params = [2, 1].map((capability) => orderParams(config, { settled: null, ca: null, capability }))
  expect(params[0]).toMatchObject({ held: { 'agent-token': 2 } })
  expect(params[1]).not.toHaveProperty('held')
})
