import { bootstrapFailedMessage } from '../../../etcd-model/k3s-log-messages.ts'
import { type ServerAccess, sendRequest } from '../agent/client.ts'
import { parseJsonObject } from '../api/kube-object.ts'
import type { K3sOptions } from '../config/options.ts'
import { FatalError } from '../log.ts'
import type { FakeK3sContext } from '../context.ts'

/**
 * The options that must match on all servers, with their name in `/v1-k3s/config`, their flag and their
 * default.
 */
const CRITICAL: readonly (readonly [name: string, flag: string, otherwise: string | false])[] = [
  ['ClusterDomain', 'cluster-domain', 'cluster.local'],
  ['FlannelBackend', 'flannel-backend', 'vxlan'],
  ['DisableCCM', 'disable-cloud-controller', false],
  ['DisableHelmController', 'disable-helm-controller', false],
  ['DisableNPC', 'disable-network-policy', false],
  ['EncryptSecrets', 'secrets-encryption', false],
  ['EmbeddedRegistry', 'embedded-registry', false],
]

/** Returns this server's critical options as `/v1-k3s/config` serves them. */
export const criticalOptions = (options: K3sOptions): Record<string, string | boolean> => ({
  ...Object.fromEntries(
    CRITICAL.map(([name, flag, defaultValue]) => [
      name,
      defaultValue === false ? options.on(flag) : (options.one(flag) ?? defaultValue),
    ]),
  ),
  DisableServiceLB: options.all('disable').includes('servicelb'),
})

const flagOf = (name: string): string =>
  CRITICAL.find(([known]) => known === name)?.[1] ?? 'disable-service-lb'

/**
 * Compares a joining server's critical options with those of the server it joins. Only warns if they can't be
 * read.
 *
 * @throws FatalError if an option differs
 */
export async function checkCriticalOptions(
  context: FakeK3sContext,
  options: K3sOptions,
  access: ServerAccess,
): Promise<void> {
  const answer = await sendRequest(access, { path: '/v1-k3s/config' }).catch(() => undefined)
  if (answer?.status !== 200) {
    context.log('warning', `Skipping cluster configuration validation: ${answer?.body ?? 'no answer'}`)
    return
  }
  const theirs = parseJsonObject(answer.body)
  const differing = Object.entries(criticalOptions(options)).filter(([name, value]) => theirs[name] !== value)
  for (const [name] of differing) context.log('warning', `critical configuration mismatched: ${flagOf(name)}`)
  if (differing.length > 0)
    throw new FatalError(
      bootstrapFailedMessage(
        'failed to validate server configuration: critical configuration value mismatch between servers',
      ),
    )
}
