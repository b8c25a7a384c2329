import { buildHost } from '@drover/test/kit/builders/host.ts'
import { buildPlannerInput } from '@drover/test/kit/builders/planner-input.ts'
import { buildSpec } from '@drover/test/kit/builders/spec.ts'
import { expect, it } from 'vitest'
import { haveSameInheritedOptions } from './options.ts'

it.each([
  ['another flannel backend', { 'flannel-backend': 'host-gw' }, false],
  ['a registry of the cluster', { 'embedded-registry': true }, false],
  ['the same backend', { 'flannel-backend': 'wireguard-native' }, true],
  [
    'what concerns servers alone',
    { 'flannel-backend': 'wireguard-native', 'disable-helm-controller': true },
    true,
  ],
])(
  'only options that agents inherit from servers count as a difference: %s',
  (_what, serverOptions, expected) => {
    const before = buildSpec({ serverOptions: { 'flannel-backend': 'wireguard-native' } })
    expect(haveSameInheritedOptions(before, buildSpec({ serverOptions }))).toBe(expected)
  },
)

it("an inherited option of one server counts as a difference, and its other options don't", () => {
  const withOwn = (options: object) => buildSpec({ nodes: { one: { options } } })
  expect(haveSameInheritedOptions(buildSpec(), withOwn({ 'disable-kube-proxy': true }))).toBe(false)
  expect(haveSameInheritedOptions(buildSpec(), withOwn({ debug: true }))).toBe(true)
})

it('the counter that triggers agent restarts rises only when their inherited settings change', () => {
  const vxlan = buildSpec()
  const hostGw = buildSpec({ serverOptions: { 'flannel-backend': 'host-gw' } })
  const next = (
    previous: ReturnType<typeof buildPlannerInput> | null,
    approved: ReturnType<typeof buildSpec>,
    spec: ReturnType<typeof buildSpec>,
  ) =>
    buildPlannerInput({
      hosts: [buildHost({ name: 'one' })],
      spec,
      previous: previous?.resolved ?? null,
      approved,
    })
  const first = next(null, vxlan, vxlan)
  const changed = next(first, vxlan, hostGw)
  const again = next(changed, hostGw, hostGw)
  const back = next(again, hostGw, vxlan)
  expect([first, changed, again, back].map(({ resolved }) => resolved.shared)).toEqual([undefined, 1, 1, 2])
})
