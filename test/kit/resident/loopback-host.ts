import type { HostNetworkInfo } from '../../../packages/agent/src/resident/probing/path-prober.ts'

/** A host without k3s and with one loopback address, for network path probes. */
export const loopbackHost = (ip = '127.0.0.1', change: Partial<HostNetworkInfo> = {}): HostNetworkInfo => ({
  addresses: async () => [{ iface: 'eth0', ip, mtu: 1_500 }],
  hasTunnel: async () => false,
  hasK3s: async () => false,
  openTcpPorts: async () => new Set(),
  podAddresses: async () => [],
  learnedMtus: async () => new Map(),
  ...change,
})
