import { hostIdOf } from '@drover/test/kit/builders/host-id.ts'
import { buildHost } from '@drover/test/kit/builders/host.ts'
import { convergedPlannerInput } from '@drover/test/kit/builders/member.ts'
import { buildPlannerInput } from '@drover/test/kit/builders/planner-input.ts'
import { buildSpec } from '@drover/test/kit/builders/spec.ts'
import { expect, it } from 'vitest'
import { checkLeavingHosts } from '../membership/check-leaving-hosts.ts'
import { assignRoles } from '../resolve/roles/assign.ts'

const NAMES = ['one', 'two', 'three']
const ONE = hostIdOf('one')
const TWO = hostIdOf('two')
const THREE = hostIdOf('three')
const SPARE = hostIdOf('spare')
const { resolved: previous, ...converged } = convergedPlannerInput(
  buildPlannerInput({
    hosts: NAMES.map((name, at) => buildHost({ name, ip: `10.0.0.${String(11 + at)}` })),
    spec: buildSpec({ servers: { count: 3 } }),
  }).input,
)
const { hosts } = converged.view
const OFFLINE = { value: false, seenAt: 0 }

/** The spare has replaced `three`, which the database doesn't know, and `two` has died since. */
const afterRestore = ({ spare = {}, listed = 'none', ...options } = {}) => ({
  ...converged,
  previous,
  view: {
    ...converged.view,
    hosts: {
      [ONE]: hosts[ONE],
      [TWO]: { ...hosts[TWO], online: OFFLINE },
      [THREE]: { ...hosts[THREE], online: OFFLINE, external: { listed, node: 'absent' } },
      [SPARE]: { ...hosts[ONE], name: 'spare', cluster: null, external: {}, ...spare },
    },
  },
  ...options,
})

it('a plan keeps a replacement that the database has missed, and counts its vote', () => {
  const input = afterRestore()
  const { roles, leaving } = assignRoles(input)
  expect(roles.get(SPARE)).toBe('server')
  expect([...leaving]).toEqual([THREE])
  const findings = checkLeavingHosts(input, {
    ...previous,
    roles: Object.fromEntries(roles),
    leaving: [THREE],
  })
  expect(findings.filter(({ level }) => level === 'fatal')).toEqual([])
})

it.each([
  { when: 'etcd lists all recorded servers', listed: 'voter' },
  { when: 'nobody reviews the plan', unasked: true },
  { when: 'its join token allows only agents', spare: { mayBe: 'agent' } },
  { when: "the spec doesn't name it", spec: buildSpec({ servers: { names: NAMES } }) },
])("a host's own report doesn't make it a server if $when", (options) => {
  expect(assignRoles(afterRestore(options)).roles.get(SPARE)).not.toBe('server')
})
