import { addonName, chartFile, STATIC_CHARTS } from '@drover/protocol'
import type { HostReader } from '../../host/host.ts'
import { type AbsolutePath, absolutePath, below } from '../../host/path.ts'

/** A manifest's name, and the SHA-256 of the chart that it needs on the server. */
type Needs = { readonly name: string; readonly chart?: string | undefined }

const FOLDER = absolutePath(STATIC_CHARTS)

/** The path of a manifest's chart, or null if it needs none. */
export const chartPath = ({ name, chart }: Needs): AbsolutePath | null =>
  chart === undefined ? null : below(FOLDER, chartFile(name, chart))

/** Lists the charts left by earlier versions of this manifest. */
export const olderCharts = async (host: HostReader, needs: Needs): Promise<readonly AbsolutePath[]> =>
  ((await host.files.list(FOLDER)) ?? [])
    .filter((file) => file.startsWith(`${addonName(needs.name)}.`))
    .map((file) => below(FOLDER, file))
    .filter((path) => path !== chartPath(needs))
