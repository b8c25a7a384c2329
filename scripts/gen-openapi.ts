// Generates openapi/openapi.json from the schemas that validate the coordinator's REST API.
import { startTestCoordinator } from '@drover/test/kit/coordinator/coordinator.ts'
import { writeGenerated } from './generated.ts'

/** A placeholder server URL. A running coordinator serves the OpenAPI document with its own addresses. */
const servers = [{ url: 'https://{host}:8443', variables: { host: { default: 'localhost' } } }]

const coordinator = await startTestCoordinator()
writeGenerated(
  'openapi/openapi.json',
  `${JSON.stringify({ ...coordinator.app.swagger(), servers }, null, 2)}\n`,
  'scripts/gen-openapi.ts',
)
await coordinator.remove()
