import { buildHost } from '@drover/test/kit/builders/host.ts'
import { buildPlannerInput } from '@drover/test/kit/builders/planner-input.ts'
import { buildSpec } from '@drover/test/kit/builders/spec.ts'
import { expect, it } from 'vitest'
import { membersOf } from '../planner/cluster-state/members.ts'
import { imagesToPull } from './component-images.ts'

const HELM = 'docker.io/rancher/klipper-helm:v0.9.0'

it.each([
  ['v1.36.3+k3s1', { disable: ['traefik'] }, []],
  ['v1.37.0+k3s1', { disable: ['traefik'] }, [HELM]],
  ['v1.37.0+k3s1', { disable: ['traefik', 'gateway-api-crd'] }, []],
  ['v1.37.0+k3s1', { 'disable-helm-controller': true }, []],
])("on %s with %j, Helm's image is pulled only for a packaged chart", (version, options, pulled) => {
  const spec = buildSpec({ servers: { names: ['one'] }, options })
  const built = buildPlannerInput({ hosts: [buildHost({ name: 'one' })], spec })
  const input = { ...built.input, spec: { ...spec, k3s: { ...spec.k3s, version } } }
  expect(membersOf(input).flatMap((member) => imagesToPull(input, member, [HELM]))).toEqual(pulled)
})
