import { WebPageFixture, COMMENTED_SPEC, webPageClusterSpec } from '../kit/page/page-site.ts'
const site = await WebPageFixture.open()
await site.enrol(6)
await (await site.plan(webPageClusterSpec('node-1'))).approve()
await site.until()
await site
  .plan(COMMENTED_SPEC)
  .catch(() => console.log(String(site.coordinator.lines.at(-1).fields.error.cause)))
await site.close()
