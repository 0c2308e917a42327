import { expect, it } from "vitest"
import { looksSecret } from "../../../core/redaction/looks-secret.ts"
import { settingOf } from "../../../core/redaction/settings.ts"

it.each([
  "CLOUD_TOKEN=a",
  "DATABASE_URL=postgres://app:tulip@db/app",
  "HTTPS_PROXY=http://me:tulip@proxy:3128",
  "HTTP_PROXY=me:tulip@proxy:3128",
  "DB_PASS_PROD=tulip",
  'DOCKER_AUTH_CONFIG={"auths":{"registry":{"auth":"dTp0dWxpcA=="}}}',
  "DB=host=db password=tulip",
  "REDIS_ARGS=--requirepass tulip",
  "STRIPE=sk_live_4eC39HqLyjWDarjtT1zdp7dc",
  "WEBHOOK=https://hooks.example/T0/x7Gq2Lp9Zr4Tk8Vb1Nc6Wd3Y",
  "IDENTITY=-----BEGIN PRIVATE KEY-----",
  "BASE_IMAGE=https://me:tulip@registry/app",
])("%s looks like a secret", (variable) => {
  expect(looksSecret(settingOf(variable))).toBe(true)
})

it.each([
  "TAG=3f2a91c07be14d6a8c55e0f19b7d42a6c3e81f09",
  "GIT_SHA=3f2a91c07be14d6a8c55e0f19b7d42a6c3e81f09",
  "DATA=/tmp/tmp.x7Gq2Lp9Zr4Tk8/data",
  "DATABASE_URL=postgres://db:5432/app",
  "DB_PASSWORD_FILE=/run/secrets/password",
  "DB_PASS_FILE=/run/secrets/password",
  "BASE=nginx:1.27@sha256:3f2a91",
  "TOKEN_TTL=3600",
  "TOKEN=",
  "DOMAIN=shop.example.com",
])("%s does not look like a secret", (variable) => {
  expect(looksSecret(settingOf(variable))).toBe(false)
})
