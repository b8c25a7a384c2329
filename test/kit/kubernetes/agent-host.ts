import { setTimeout as delay } from 'node:timers/promises'
import { absolutePath, createKubeReader, type HostWriter, type LoopbackClient } from '@drover/agent'
import { TIME_LIMITS_MS } from '@drover/protocol'
import { buildChangeRequest } from '../../../packages/agent/src/host/kube.ts'
import { runProgram } from '../../../packages/agent/src/host/real/exec.ts'
import { createLoopbackClient } from '../../../packages/agent/src/host/real/loopback.ts'
import { withHostOverrides } from '../fake-host/override-host.ts'
import type { ControlPlane } from './control-plane.ts'
import { pathOfProgram } from './programs.ts'

const MAX_PAUSE_MS = 200
/** A busy machine must not make the API server look unavailable. */
const RESPONSE_LIMIT_MS = 60_000

/** The Drover agent's own HTTP client, with the test's port and the certificates under `root`. */
const clientOf = (root: string, port: number): LoopbackClient => {
  const client = createLoopbackClient()
  return (request) => {
    const url = new URL(request.url)
    url.host = `127.0.0.1:${String(port)}`
    const files = (['ca', 'cert', 'key'] as const).flatMap((name) => {
      const path = request[name]
      return path === undefined ? [] : [[name, absolutePath(`${root}${path}`)] as const]
    })
    return client({ ...request, ...Object.fromEntries(files), url: url.href, timeoutMs: RESPONSE_LIMIT_MS })
  }
}

/**
 * Returns a fake host whose API requests and kubectl commands go to a real control plane, through the Drover
 * agent's own code. Its pauses are real, but short.
 */
export const connectFakeHost = (host: HostWriter, root: string, plane: ControlPlane): HostWriter => {
  const client = clientOf(root, plane.port)
  const env = { HOME: plane.folder, KUBECONFIG: `${plane.folder}/kubeconfig` }
  const connected = withHostOverrides(host, {
    kube: {
      ...createKubeReader(client),
      isKubeletHealthy: host.kube.isKubeletHealthy,
      change: (change) => client(buildChangeRequest(change)),
      kubectl: (args, timeoutMs = TIME_LIMITS_MS.program) =>
        runProgram({ file: pathOfProgram('kubectl'), args, env, timeoutMs }),
    },
  })
  return { ...connected, pause: (ms) => delay(Math.min(ms, MAX_PAUSE_MS)) }
}
