import { buildHost } from '@drover/test/kit/builders/host.ts'
import { buildInput } from '@drover/test/kit/builders/plan-input.ts'
import { buildSpec } from '@drover/test/kit/builders/spec.ts'
import { expect, it } from 'vitest'
import { isSharedAlike } from './shared-options.ts'

it.each([
  ['another flannel backend', { 'flannel-backend': 'host-gw' }, false],
  ['a registry of the cluster', { 'embedded-registry': true }, false],
  ['the same backend', { 'flannel-backend': 'wireguard-native' }, true],
  [
    'what concerns servers alone',
    { 'flannel-backend': 'wireguard-native', 'disable-helm-controller': true },
    true,
  ],
])('compares the options that agents inherit after a change to %s', (_what, serverOptions, alike) => {
  const before = buildSpec({ serverOptions: { 'flannel-backend': 'wireguard-native' } })
  expect(isSharedAlike(before, buildSpec({ serverOptions }))).toBe(alike)
})

it('increments the generation only when the settings that agents inherit change', () => {
  const [vxlan, hostGw] = [buildSpec(), buildSpec({ serverOptions: { 'flannel-backend': 'host-gw' } })]
  const next = (
    previous: ReturnType<typeof buildInput> | null,
    approved: ReturnType<typeof buildSpec>,
    spec: ReturnType<typeof buildSpec>,
  ) =>
    buildInput({
      hosts: [buildHost({ name: 'one' })],
      spec,
      previous: previous?.settled ?? null,
      approved,
    })
  const first = next(null, vxlan, vxlan)
  const changed = next(first, vxlan, hostGw)
  const again = next(changed, hostGw, hostGw)
  const back = next(again, hostGw, vxlan)
  expect([first, changed, again, back].map(({ settled }) => settled.shared)).toEqual([undefined, 1, 1, 2])
})
