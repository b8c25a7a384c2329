import { stat } from 'node:fs/promises'
import { join } from 'node:path'
import type { CollectorContext } from '../collector.ts'

/** The manifests that k3s bundles and rewrites each time it starts as a server. */
const PACKAGED = [
  'ccm.yaml',
  'coredns.yaml',
  'local-storage.yaml',
  'metrics-server/aggregated-metrics-reader.yaml',
  'metrics-server/auth-delegator.yaml',
  'metrics-server/auth-reader.yaml',
  'metrics-server/metrics-apiservice.yaml',
  'metrics-server/metrics-server-deployment.yaml',
  'metrics-server/metrics-server-service.yaml',
  'metrics-server/resource-reader.yaml',
  'rolebindings.yaml',
  'runtimes.yaml',
  'traefik.yaml',
]

/**
 * k3s writes all its bundled manifests within this time, even on a slow disk. A manifest modified more than
 * this before or after the others counts as edited.
 */
const WRITE_WINDOW_MS = 10_000

const modifiedTimeOf = async (path: string): Promise<number | null> =>
  stat(path).then(
    ({ mtimeMs }) => mtimeMs,
    () => null,
  )

/**
 * Lists the bundled manifests that were edited since k3s wrote them. The median modification time stands in
 * for k3s's start, so a wrong clock doesn't matter. Manifests with a `.skip` file are unused and ignored.
 */
export const readEditedManifests = async ({ data }: CollectorContext): Promise<string[]> => {
  const folder = join(data, 'server/manifests')
  const read = await Promise.all(
    PACKAGED.map(async (name) => ({ name, at: await modifiedTimeOf(join(folder, name)) })),
  )
  const found = read.flatMap(({ name, at }) => (at === null ? [] : [{ name, at }]))
  const started = found.map(({ at }) => at).toSorted((a, b) => a - b)[Math.floor(found.length / 2)] ?? 0
  const others = found.filter(({ at }) => Math.abs(at - started) > WRITE_WINDOW_MS)
  const skipped = await Promise.all(others.map(({ name }) => modifiedTimeOf(join(folder, `${name}.skip`))))
  return others.filter((_, index) => skipped[index] === null).map(({ name }) => name)
}
