import { setPriority } from 'node:os'
import process from 'node:process'
import { DROVER_LAYOUT, K3S_LAYOUT, type InventorySectionName } from '@drover/protocol'
import { createRealHost } from '../host/real/real-host.ts'
import { collectInventory, isSectionName } from '../inventory/collect.ts'
import { findDataFolder } from '../host/read/k3s-settings.ts'

/**
 * Prints the named inventory sections (all by default) as one line of JSON. Exits with 2 for an unknown
 * section.
 */
export const runInventoryCommand = async (args: readonly string[]): Promise<number> => {
  const names = args.filter((arg) => arg !== '--fresh')
  const unknownName = names.find((name) => !isSectionName(name))
  if (unknownName !== undefined) {
    process.stderr.write(`drover-agent: there is no section called ${JSON.stringify(unknownName)}\n`)
    return 2
  }
  setPriority(10)
  const data = await findDataFolder(createRealHost()).catch(() => K3S_LAYOUT.data)
  const line = await collectInventory(
    names.filter((name): name is InventorySectionName => isSectionName(name)),
    {
      host: createRealHost(undefined, data),
      data,
      state: DROVER_LAYOUT.state,
      now: Date.now,
      fresh: args.includes('--fresh'),
    },
  )
  await new Promise<void>((resolve) => process.stdout.write(`${JSON.stringify(line)}\n`, () => resolve()))
  // Exit explicitly, so that a subprocess left hanging after a timeout can't keep this process alive.
  process.exit(0)
}
