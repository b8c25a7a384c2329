import { expect, it } from 'vitest'
import { K3S_KERNEL_MODULES, kernelModuleStates } from './kernel.ts'

const builtin = 'kernel/fs/overlayfs/overlay.ko\nkernel/net/netfilter/nf_conntrack.ko\n'
const available =
  'kernel/net/bridge/br-netfilter.ko.xz: kernel/net/bridge/bridge.ko.xz\nkernel/drivers/net/vxlan/vxlan.ko.zst:\nkernel/x/not_dummy.ko:\n'

it('classifies kernel modules as loaded, built in, available or missing', () => {
  const sources = {
    loaded: 'ip_tables 32768 1 iptable_nat, Live 0x0\niptable_nat 16384 0 - Live 0x0\n',
    builtin,
    available,
    existingPaths: new Set<string>(),
  }
  expect(kernelModuleStates(sources)).toEqual({
    overlay: 'builtin',
    br_netfilter: 'available',
    nf_conntrack: 'builtin',
    vxlan: 'available',
    wireguard: 'missing',
    ip_tables: 'loaded',
    iptable_nat: 'loaded',
    nf_tables: 'missing',
    nft_compat: 'missing',
    xt_comment: 'missing',
    dummy: 'missing',
    iscsi_tcp: 'missing',
  })
})

it("reports only detected modules when the kernel's module lists are unreadable", () => {
  const existingPaths = new Set([K3S_KERNEL_MODULES['overlay'] ?? ''])
  expect(kernelModuleStates({ loaded: null, builtin: null, available: null, existingPaths })).toEqual({
    overlay: 'builtin',
  })
})
