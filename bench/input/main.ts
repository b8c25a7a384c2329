// The input bench, in a process of its own with the Node options of the coordinator's unit.
import { measureChecks } from './checks.ts'
import { measureStalls } from './stalls.ts'

const stalls = await measureStalls()
process.send?.([...measureChecks(), ...stalls], () => process.exit(0))
