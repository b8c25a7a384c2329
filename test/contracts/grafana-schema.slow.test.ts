import { spawnSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { grafanaDashboardOf } from '../../packages/coordinator/src/core/planner/addons/grafana-dashboard.ts'

/** Grafana Labs generates this SDK from Grafana's dashboard, panel and query schemas. */
const SDK = 'github.com/grafana/grafana-foundation-sdk/go'
const READER = `package main

import (
	"fmt"
	"io"
	"os"

	"${SDK}/cog/plugins"
	"${SDK}/dashboard"
)

func main() {
	plugins.RegisterDefaultPlugins()
	text, _ := io.ReadAll(os.Stdin)
	var board dashboard.Dashboard
	for _, err := range []error{board.UnmarshalJSONStrict(text), board.Validate()} {
		if err != nil {
			fmt.Print(err)
		}
	}
	fmt.Print(len(board.Panels), " panels")
}
`
const DASHBOARDS = {
  coordinator: readFileSync(new URL('../../deploy/grafana/drover.json', import.meta.url), 'utf8'),
  // The cluster dashboard has no variables or annotations, and relies on Grafana to default those lists.
  cluster: JSON.stringify({ templating: {}, annotations: {}, ...grafanaDashboardOf('home') }),
}

describe.runIf(spawnSync('go', ['version']).status === 0)('Grafana dashboard schema (requires Go)', () => {
  const folder = mkdtempSync(join(tmpdir(), 'drover-boards-'))
  const read = (input: string): string => spawnSync(join(folder, 'read'), { input, encoding: 'utf8' }).stdout

  beforeAll(() => {
    writeFileSync(join(folder, 'main.go'), READER)
    const script = `go mod init read && go get ${SDK}@v0.0.22 && go build`
    const { status, stderr } = spawnSync('sh', ['-c', script], { cwd: folder, encoding: 'utf8' })
    if (status !== 0) throw new Error(stderr)
  })
  afterAll(() => rmSync(folder, { recursive: true }))

  it.each(Object.entries(DASHBOARDS))(
    "Grafana's schema accepts the %s dashboard, and rejects it with an unknown field",
    (_, text) => {
      const { panels } = JSON.parse(text) as { panels: unknown[] }
      expect(read(text)).toBe(`${String(panels.length)} panels`)
      expect(read(text.replace('"gridPos"', '"gridPosition"'))).toContain('gridPosition')
    },
  )
})
