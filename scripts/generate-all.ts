// Runs each `gen-*.ts` in this process, so that the sources are loaded only once. It takes their option `--check`.
import { globSync } from 'node:fs'

for (const script of globSync('gen-*.ts', { cwd: import.meta.dirname }).toSorted())
  await import(`./${script}`)
