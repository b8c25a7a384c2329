import { type ClusterSpec, formatMessage } from '@drover/protocol'
import { buildHost } from '@drover/test/kit/builders/host.ts'
import { buildPlannerInput } from '@drover/test/kit/builders/planner-input.ts'
import { buildSpec } from '@drover/test/kit/builders/spec.ts'
import { expect, it } from 'vitest'
import { checkOldRelease } from './check-old-release.ts'

const errorsFor = (version: string, incarnation: number): string[] => {
  const addons = [{ name: 'traefik', values: { token: '${secret:a}' } }]
  const spec = buildSpec({ k3s: { version, origin: 'release' }, addons } as Partial<ClusterSpec>)
  const { input } = buildPlannerInput({ hosts: [buildHost({ name: 'one' })], spec })
  return checkOldRelease({ ...input, resolved: { ...input.resolved, incarnation } })
    .filter(({ level }) => level === 'fatal')
    .map(({ said }) => formatMessage(said))
}

it('an old release is refused for a new cluster, and for an existing one only what it lacks', () => {
  expect(errorsFor('v1.31.8+k3s1', 1)).toEqual([expect.stringContaining('v1.32.4+k3s1')])
  expect(errorsFor('v1.31.8+k3s1', 2)).toEqual([])
  expect(errorsFor('v1.31.7+k3s1', 2)).toEqual([expect.stringContaining('the values of add-on traefik')])
})
