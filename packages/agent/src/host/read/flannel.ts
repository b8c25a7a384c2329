import { K3S_LAYOUT } from '@drover/protocol'
import type { HostReader } from '../host.ts'
import { absolutePath } from '../path.ts'
import { parseFlannelBackend } from '../../core/k3s/flannel.ts'

/** k3s writes this file at each start. */
export const CONTAINERD_CONFIG = absolutePath(`${K3S_LAYOUT.data}/agent/etc/containerd/config.toml`)

/**
 * True if k3s was last started with `flannel-backend: none`. An agent has no such setting, but only with
 * flannel does k3s point containerd at CNI folders of its own.
 */
export const isFlannelOff = async ({ files }: HostReader): Promise<boolean> => {
  const config = (await files.text(CONTAINERD_CONFIG)) ?? ''
  return config !== '' && !/\/agent\/etc\/cni\/net\.d|\/data\/cni\b/.test(config)
}

export const FLANNEL_NET_CONF = absolutePath(`${K3S_LAYOUT.data}/agent/etc/flannel/net-conf.json`)
export const FLANNEL_SUBNET_ENV = absolutePath('/run/flannel/subnet.env')

/** Returns the backend that flannel was last started with, or null. */
export const readFlannelBackend = async ({ files }: HostReader): Promise<string | null> =>
  parseFlannelBackend((await files.text(FLANNEL_NET_CONF)) ?? '')
