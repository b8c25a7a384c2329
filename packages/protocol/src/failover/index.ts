// With `workloadFailover`, the coordinator writes one manifest to each server. The Drover agents there read
// their settings from that file, so they need no coordinator when a host dies.
import * as z from 'zod'
import { tryParseJson } from '../base/json.ts'
import { k3sAddonName } from '../k3s/manifest.ts'

/**
 * The name of the manifest that holds the failover settings. Its ConfigMap has the same name as its k3s
 * Addon.
 */
export const FAILOVER_MANIFEST = 'workload-failover'

/** A server reports at most this many Nodes that don't answer its probes. */
export const MAX_UNWATCHED_NODES = 20

/** How long a host must be unresponsive, without even a TCP reset, before the servers act. */
export type FailoverTiming = {
  /** After this long, the host's pods are removed from their Services. */
  readonly notReadySeconds: number
  /** After this long, the host's stateless pods are replaced. */
  readonly evictSeconds: number
}

const seconds = z
  .string()
  .regex(/^[1-9]\d{0,3}$/)
  .transform(Number)
const ConfigMapSchema = z.object({ data: z.object({ notReadySeconds: seconds, evictSeconds: seconds }) })

/** Renders the manifest's ConfigMap as one line of JSON, so that the Drover agent needs no YAML parser. */
export const renderFailoverSettings = ({ notReadySeconds, evictSeconds }: FailoverTiming): string => {
  const configMap = {
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { name: k3sAddonName(FAILOVER_MANIFEST), namespace: 'kube-system' },
    data: { notReadySeconds: String(notReadySeconds), evictSeconds: String(evictSeconds) },
  }
  return `${JSON.stringify(configMap)}\n`
}

/** Returns null if the manifest has no settings, as while it is being removed. */
export const parseFailoverSettings = (manifest: string): FailoverTiming | null => {
  const line = manifest.split('\n').find((text) => text.startsWith('{')) ?? ''
  return ConfigMapSchema.safeParse(tryParseJson(line)).data?.data ?? null
}

/**
 * Traefik routes to pod addresses, which it watches through a single API server. With these variables,
 * client-go notices after 8 s instead of 45 s that this API server has died.
 */
export const FAST_RECONNECT_ENV: readonly { readonly name: string; readonly value: string }[] = [
  { name: 'HTTP2_READ_IDLE_TIMEOUT_SECONDS', value: '3' },
  { name: 'HTTP2_PING_TIMEOUT_SECONDS', value: '5' },
]
