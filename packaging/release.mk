# Publishing a release: see docs/releasing.md. In a GitHub workflow, the defaults name the repository and the tag that run it.
export RELEASE_REPOSITORY ?= $(GITHUB_REPOSITORY)
export RELEASE_TAG ?= $(GITHUB_REF_NAME)
export RELEASE_REGISTRY ?= ghcr.io
export RELEASE_IMAGES ?= build/images

.PHONY: site release-site release-check release-images release-login release-publish release-github test-release test-release-kube

##@ Generated files
site: ## build the documentation site into build/site; a broken link or anchor fails it
	@tests/tools/deps site
	@$(PYTHON) -B -m mkdocs build

##@ Release
release-check: ## check that RELEASE_TAG matches the version, and names this unmodified commit
	@packaging/release check

release-images: ## build the amd64 and arm64 images into build/images (needs Docker)
	@for architecture in amd64 arm64; do packaging/release-image $$architecture $(RELEASE_IMAGES)/$$architecture.tar || exit 1; done

release-login: ## log in to the registry as GITHUB_ACTOR, with GH_TOKEN
	@packaging/release login

release-publish: release-check ## push and sign the images and charts, and write the release's files into build/dist
	@tests/tools/deps build package
	@$(MAKE) all plugin
	@COMMIT=$(COMMIT) packaging/release publish

release-github: release-check ## publish the files in build/dist as a GitHub release
	@packaging/release github

release-site: release-check ## build the documentation site into build/site, for the release's address and tag
	@tests/tools/deps site
	@packaging/release site

# The tools are built first, and the plugin's modules are downloaded, because the tests cut off access to the Go module proxy.
release_tests = tests/tools/deps build test package arm64 site && go -C plugin mod download && tests/tools/build-helm >/dev/null && \
	for tool in actionlint cosign crane krew; do tests/tools/build-release-tool $$tool >/dev/null || exit 1; done && $(PYTEST)

test-release: all plugin ## after release-images: publish to a registry on loopback, check the result, and lint the workflows
	@$(release_tests) --ignore tests/release/test_install.py tests/release

test-release-kube: all plugin ## after release-images: publish to a registry on loopback, and install from it on real Kubernetes
	@tests/tools/deps kube
	@$(release_tests) tests/release/test_install.py
