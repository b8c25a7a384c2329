import type { ReadOnlyTool, ToolsReader } from '../tools.ts'

/** A tool that k3s bundles for hosts that lack it. */
export type BundledTool = ReadOnlyTool extends infer Tool
  ? Tool extends `k3s/${infer Name}`
    ? Name
    : never
  : never

/** Picks the host's own tool, or else the one bundled with k3s. Null if there is neither. */
export const findNetfilterTool = async <Name extends BundledTool>(
  tools: Pick<ToolsReader, 'has'>,
  name: Name,
): Promise<Name | `k3s/${Name}` | null> => {
  if (await tools.has(name)) return name
  return (await tools.has(`k3s/${name}`)) ? `k3s/${name}` : null
}
