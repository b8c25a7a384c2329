import { stdoutOrThrow } from '../command.ts'
import type { DroverLab } from './drover-lab.ts'

/** The direction of traffic to drop: to the host, from it, or both. */
export type PartitionDirection = 'in' | 'out' | 'both'

const TABLE = 'cut'

const nft = async (lab: DroverLab['lab'], script: string): Promise<string> =>
  stdoutOrThrow(['nft'], await lab.router.exec(['nft', '-f', '-'], { stdin: script }))

/**
 * Drops IPv4 traffic between one address and others on the lab's bridge, in one or both directions. Returns a
 * function that heals the partition.
 */
export const partitionHost = async (
  { lab }: Pick<DroverLab, 'lab'>,
  {
    one,
    others,
    way,
  }: { readonly one: string; readonly others: readonly string[]; readonly way: PartitionDirection },
): Promise<() => Promise<void>> => {
  const set = `{ ${others.join(', ')} }`
  const into = way === 'out' ? [] : [`ip saddr ${set} ip daddr ${one} drop`]
  const from = way === 'in' ? [] : [`ip saddr ${one} ip daddr ${set} drop`]
  await nft(
    lab,
    [
      `table bridge ${TABLE} {`,
      'chain forward {',
      'type filter hook forward priority 0;',
      ...into,
      ...from,
      '}',
      '}',
      '',
    ].join('\n'),
  )
  return async () => {
    await nft(lab, `delete table bridge ${TABLE}\n`)
  }
}
