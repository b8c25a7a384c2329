// Adds this clone's passes of slow tests to the committed record, and lists the files that have none.
import { join } from 'node:path'
import { findSlowTestFiles } from './test/slow-parts.ts'
import { saveSlowPasses, SLOW_PASSES_FILE } from './test/slow-passes.ts'

const files = findSlowTestFiles(['**/*'])
const missing = saveSlowPasses(join(import.meta.dirname, '..'), files)
for (const file of missing) console.log(`no pass: ${file}`)
console.log(`${SLOW_PASSES_FILE} has a pass for ${files.length - missing.length} of ${files.length} files.`)
