// Runs a coordinator that kills itself at a crash point. Usage: crash-child.ts FOLDER NUMBER. Each commit has
// two crash points, before and after.
import { flushCompileCache } from 'node:module'
import { runClusterLifecycle } from './cluster-lifecycle.ts'

// Write the compile cache now. Node normally does so at exit, which a killed process never reaches.
flushCompileCache()

const [root = '', number = '0'] = process.argv.slice(2)
const counted = { left: Number(number) }
await runClusterLifecycle(root, () => {
  counted.left -= 1
  if (counted.left === 0) process.kill(process.pid, 'SIGKILL')
})
