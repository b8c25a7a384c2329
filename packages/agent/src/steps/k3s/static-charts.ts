import { k3sAddonName, chartFileName, STATIC_CHARTS_DIR } from '@drover/protocol'
import type { HostReader } from '../../host/host.ts'
import { type AbsolutePath, absolutePath, joinPath } from '../../host/path.ts'

/** A manifest's name, and the SHA-256 of the chart that it needs on the server. */
type ManifestChart = { readonly name: string; readonly chart?: string | undefined }

const CHARTS_DIR = absolutePath(STATIC_CHARTS_DIR)

/** The path of a manifest's chart, or null if it needs none. */
export const chartPath = ({ name, chart }: ManifestChart): AbsolutePath | null =>
  chart === undefined ? null : joinPath(CHARTS_DIR, chartFileName(name, chart))

/** Lists the charts left by earlier versions of this manifest. */
export const olderCharts = async (
  host: HostReader,
  manifest: ManifestChart,
): Promise<readonly AbsolutePath[]> =>
  ((await host.files.list(CHARTS_DIR)) ?? [])
    .filter((file) => file.startsWith(`${k3sAddonName(manifest.name)}.`))
    .map((file) => joinPath(CHARTS_DIR, file))
    .filter((path) => path !== chartPath(manifest))
