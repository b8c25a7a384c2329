// Generates the JSON Schema of the spec. It lies beside the examples, whose first line names it.
import { SPEC_SCHEMA_FILE } from '@drover/protocol'
import { specJsonSchemaText } from '@drover/protocol/spec'
import { writeGenerated } from './generated.ts'

writeGenerated(`deploy/examples/${SPEC_SCHEMA_FILE}`, specJsonSchemaText(), 'scripts/gen-spec-schema.ts')
