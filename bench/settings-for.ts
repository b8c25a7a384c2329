import { K3S } from '@drover/protocol'
import type { Host } from '../test/lab/host.ts'

/**
 * Adapts a k3s config that Drover rendered for use on other hosts. Replaces the names and addresses, and uses
 * one token file instead of Drover's two.
 */
export const settingsFor = (pairs: readonly (readonly [from: Host, to: Host])[], text: string): string =>
  pairs
    .reduce(
      (given, [from, to]) => given.replaceAll(from.address, to.address).replaceAll(from.name, to.name),
      text,
    )
    .replaceAll(K3S.serverToken, '/etc/rancher/k3s/token')
    .replaceAll(K3S.agentToken, '/etc/rancher/k3s/token')

/** Removes `etcd-arg` from a k3s config, so that etcd uses k3s's default timing. */
export const ownTiming = (text: string): string => text.replace(/^"?etcd-arg"?:.*\n(?:^[ -].*\n)*/m, '')

/**
 * Replaces `server:` with `cluster-init: true`. Drover points the first server at a peer once one exists, but
 * a manual install starts without peers.
 */
export const ofFirst = (text: string): string => text.replace(/^server: .*$/m, 'cluster-init: true')
