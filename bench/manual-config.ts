import { K3S_LAYOUT } from '@drover/protocol'
import type { Host } from '../test/lab/host.ts'

/**
 * Adapts a k3s config that Drover rendered for use on other hosts. Replaces the names and addresses, and uses
 * one token file instead of Drover's two.
 */
export const toManualInstallConfig = (
  pairs: readonly (readonly [from: Host, to: Host])[],
  text: string,
): string =>
  pairs
    .reduce(
      (result, [from, to]) => result.replaceAll(from.address, to.address).replaceAll(from.name, to.name),
      text,
    )
    .replaceAll(K3S_LAYOUT.serverToken, '/etc/rancher/k3s/token')
    .replaceAll(K3S_LAYOUT.agentToken, '/etc/rancher/k3s/token')

/** Removes `etcd-arg` from a k3s config, so that etcd uses k3s's default timing. */
export const withDefaultEtcdTiming = (text: string): string =>
  text.replace(/^"?etcd-arg"?:.*\n(?:^[ -].*\n)*/m, '')

/**
 * Replaces `server:` with `cluster-init: true`. Drover points the first server at a peer once one exists, but
 * a manual install starts without peers.
 */
export const asFirstServerConfig = (text: string): string =>
  text.replace(/^server: .*$/m, 'cluster-init: true')
