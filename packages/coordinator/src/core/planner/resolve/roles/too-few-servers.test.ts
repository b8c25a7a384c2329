import { type HostView, formatMessage } from '@drover/protocol'
import { buildHost, type TestHostSpec } from '@drover/test/kit/builders/host.ts'
import { buildPlannerInput } from '@drover/test/kit/builders/planner-input.ts'
import { buildSpec } from '@drover/test/kit/builders/spec.ts'
import { expect, it } from 'vitest'

const server = { role: 'server' }
const spec = buildSpec({ servers: { count: 5, select: server } })
const three = ['s1', 's2', 's3'].map((name, at) =>
  buildHost({ name, ip: `10.0.0.${String(11 + at)}`, labels: server }),
)
const unmeasured = ({ measured: _measured, ...host }: HostView): HostView => host

const findingsFor = (hosts: readonly HostView[], wanted = spec): readonly string[] =>
  buildPlannerInput({ hosts: [...three, ...hosts], spec: wanted })
    .findings.filter(({ said: message }) => message.code === 'finding.no-server')
    .map(({ level, said: message }) => `${level} ${formatMessage(message)}`)

it('reports how many servers were found and which hosts came closest', () => {
  const others = [
    buildHost({ name: 'far', state: 'suspended', mayBe: 'agent', labels: { role: 'worker' } }),
    buildHost({ name: 'a', state: 'pending', labels: server }),
    buildHost({ name: 'b', cluster: 'shop', labels: server }),
    buildHost({ name: 'c', labels: { role: 'sever' } }),
  ]
  expect(findingsFor(others)).toEqual([
    'fatal not enough hosts can become servers: 3 of 5 found (selector: role=server); nearest: a (not approved yet: drover approve host a), b (in cluster shop), c (role=sever instead of role=server)',
  ])
})

it.each<[string, Partial<TestHostSpec>, string]>([
  ['another state', { state: 'revoked' }, 'revoked'],
  ['no such label', { labels: {} }, 'without the label role=server'],
  ['another role in its join command', { mayBe: 'agent' }, 'its join command only allows the role agent'],
])("explains that a host doesn't qualify as a server because of %s", (_what, patch, why) => {
  expect(findingsFor([buildHost({ name: 'x', labels: server, ...patch })])[0]).toMatch(`nearest: x (${why})`)
})

it('the finding says when a host has no recent inventory or is unreachable', () => {
  const host = buildHost({ name: 'x', labels: server })
  expect(findingsFor([unmeasured(host)])[0]).toMatch('x (no recent inventory yet)')
  expect(findingsFor([unmeasured({ ...host, online: { value: false, seenAt: 0 } })])[0]).toMatch(
    'x (unreachable)',
  )
})

it('the finding says when there are no other hosts, and is absent when there are enough servers', () => {
  expect(findingsFor([])[0]).toMatch('3 of 5 found (selector: role=server), and there are no other hosts')
  expect(findingsFor([], buildSpec({ servers: { count: 3, select: server } }))).toEqual([])
})
