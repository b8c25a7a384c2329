import { DEFAULT_OWN_FACTS } from '@drover/protocol'
import { buildHost } from '@drover/test/kit/builders/host.ts'
import { hostIdOf } from '@drover/test/kit/builders/host-id.ts'
import { convergedPlannerInput } from '@drover/test/kit/builders/member.ts'
import { buildPlannerInput } from '@drover/test/kit/builders/planner-input.ts'
import { buildSpec } from '@drover/test/kit/builders/spec.ts'
import { expect, it } from 'vitest'
import { resolvedAfterConfirmedRemovals } from './record-removals.ts'

const NOW = 1_000_000
const NAMES = ['a', 'b', 'c']
const LEAVER = hostIdOf('c')

/** The leaving server has neither k3s nor a Node. */
const storedRoles = (listed: string | undefined, open: readonly unknown[] = []) => {
  const hosts = NAMES.map((name, at) => buildHost({ name, now: NOW, ip: `10.0.0.${11 + at}` }))
  const spec = buildSpec({ datastore: 'etcd', servers: { names: NAMES } })
  const { view, resolved, ...rest } = convergedPlannerInput(
    buildPlannerInput({ now: NOW, hosts, spec }).input,
  )
  const leaver = { ...view.hosts[LEAVER], own: DEFAULT_OWN_FACTS, external: { node: 'absent', listed } }
  return resolvedAfterConfirmedRemovals({
    ...rest,
    open,
    resolved: { ...resolved, leaving: [LEAVER] },
    view: { ...view, hosts: { ...view.hosts, [LEAVER]: leaver } },
  } as never)?.roles
}

it('a server that has left etcd is dropped before its run ends', () => {
  expect(storedRoles('none')).toEqual({ [hostIdOf('a')]: 'server', [hostIdOf('b')]: 'server' })
})

it.each(['voter', undefined])('a leaving server stays while its etcd member is %s', (listed) => {
  expect(storedRoles(listed)).toBeUndefined()
})

it('a leaving server stays while it runs a step', () => {
  expect(storedRoles('none', [{ host: LEAVER, change: null }])).toBeUndefined()
})
