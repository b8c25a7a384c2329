import { expect, it } from 'vitest'
import type { K3sOptions } from '../config/options.ts'
import { defaultRouteInterface } from './addresses.ts'
import { KERNEL_DEFAULTS, kernelDefaultErrors, refusedLabels } from './kernel.ts'
import { parseLabels, parseTaints } from './node-object.ts'

const options = (on: boolean): K3sOptions => ({
  one: () => undefined,
  all: () => [],
  on: () => on,
  shown: [],
})

it('the kubelet reports each wrong sysctl value, but only with protect-kernel-defaults', () => {
  const right = new Map(KERNEL_DEFAULTS.map(([flag, wanted]) => [`/proc/sys/${flag}`, `${wanted}\n`]))
  const read = (file: string): string | undefined => (file.endsWith('/panic') ? '0\n' : right.get(file))
  expect(kernelDefaultErrors(options(true), read)).toEqual([
    'invalid kernel flag: kernel/panic, expected value: 10, actual value: 0',
  ])
  expect(kernelDefaultErrors(options(true), (file) => right.get(file))).toEqual([])
  expect(kernelDefaultErrors(options(false), read)).toEqual([])
})

it('the kubelet refuses node labels in the reserved Kubernetes namespaces', () => {
  expect(
    refusedLabels([
      'a=1',
      'example.com/b=1',
      'node.kubernetes.io/instance-type=x',
      'node.kubernetes.io/any=x',
      'kubernetes.io/os=linux',
    ]),
  ).toEqual([])
  expect(refusedLabels(['node-role.kubernetes.io/x=1', 'x.k8s.io/y=1'])).toEqual([
    'node-role.kubernetes.io/x',
    'x.k8s.io/y',
  ])
})

it('the default route with the lowest metric determines the default interface', () => {
  const head = 'Iface\tDestination\tGateway\tFlags\tRefCnt\tUse\tMetric\tMask'
  const row = (device: string, destination: string, metric: number): string =>
    `${device}\t${destination}\t0100000A\t0003\t0\t0\t${metric}\t${destination === '00000000' ? '00000000' : '00FFFFFF'}`
  expect(
    defaultRouteInterface(
      [head, row('eth1', '00000000', 100), row('eth0', '00000000', 10), row('eth2', '0000000A', 0)].join(
        '\n',
      ),
    ),
  ).toBe('eth0')
  expect(defaultRouteInterface(head)).toBeUndefined()
})

it('node-label and node-taint values are parsed in the k3s syntax', () => {
  expect(parseLabels(['a=b=c', 'd', ''])).toEqual({ a: 'b=c', d: '' })
  expect(parseTaints(['k=v:NoSchedule', 'k:NoExecute'])).toEqual([
    { key: 'k', value: 'v', effect: 'NoSchedule' },
    { key: 'k', effect: 'NoExecute' },
  ])
})
