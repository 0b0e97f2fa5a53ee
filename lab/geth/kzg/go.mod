module github.com/crate-crypto/go-eth-kzg

go 1.27.0
